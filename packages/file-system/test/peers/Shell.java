import org.apache.hadoop.conf.Configuration;
import org.apache.hadoop.fs.FsShell;

/** Takes a URI and `hdfs dfs` commands. Prints each command's output and exit code. */
public class Shell {
  public static void main(String[] args) throws Exception {
    org.apache.log4j.Logger.getRootLogger().setLevel(org.apache.log4j.Level.OFF);
    var settings = new Configuration();
    settings.set("fs.defaultFS", args[0]);
    settings.setInt("dfs.blocksize", 65_536);
    System.setErr(System.out);
    for (var at = 1; at < args.length; at++) {
      System.out.println(args[at] + ": " + new FsShell(settings).run(args[at].split(" ")));
    }
  }
}
