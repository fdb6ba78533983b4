import java.io.File;
import org.apache.hadoop.conf.Configuration;
import org.apache.hadoop.hdfs.MiniDFSCluster;
import org.apache.hadoop.hdfs.server.namenode.EditLogFileOutputStream;

/** Runs an HDFS NameNode and three DataNodes. Takes a data directory and the WebHDFS port. */
public class Hdfs {
  public static void main(String[] args) throws Exception {
    org.apache.log4j.Logger.getRootLogger().setLevel(org.apache.log4j.Level.OFF);
    var settings = new Configuration();
    settings.setBoolean("dfs.permissions.enabled", false);
    settings.setInt("dfs.namenode.fs-limits.min-block-size", 1024);
    new MiniDFSCluster.Builder(settings, new File(args[0]))
        .numDataNodes(3)
        .nameNodeHttpPort(Integer.parseInt(args[1]))
        .build();
    // Sync the edit log, as a production NameNode does.
    EditLogFileOutputStream.setShouldSkipFsyncForTesting(false);
    System.out.println("HDFS is up");
    Thread.currentThread().join();
  }
}
