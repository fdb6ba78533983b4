import java.io.File;
import java.nio.file.Files;
import java.nio.file.Path;
import org.apache.hadoop.streaming.StreamJob;
import org.apache.hadoop.util.ToolRunner;

/**
 * Runs several Hadoop Streaming jobs in one JVM, and prints the exit code of each. Every argument
 * names a file with the NUL-terminated arguments of one job.
 */
public class HadoopJobs {
  public static void main(String[] files) throws Exception {
    for (String file : files) {
      System.out.println("exit " + ToolRunner.run(new StreamJob(), Files.readString(Path.of(file)).split("\0")));
      // The local runner removes a job's links only after it has reported the result.
      for (int wait = 0; wait < 1000 && hasLink(); wait++) Thread.sleep(10);
    }
    System.exit(0);
  }

  private static boolean hasLink() {
    return new File(".").list((directory, name) -> name.startsWith("quorate-job-")).length > 0;
  }
}
