import org.apache.hadoop.hdfs.server.datanode.DataNode;
import org.apache.hadoop.hdfs.server.namenode.NameNode;
import org.apache.hadoop.hdfs.HdfsConfiguration;
import org.apache.hadoop.metrics2.lib.DefaultMetricsSystem;
import org.apache.hadoop.yarn.conf.YarnConfiguration;
import org.apache.hadoop.yarn.server.nodemanager.NodeManager;
import org.apache.hadoop.yarn.server.resourcemanager.ResourceManager;

/** Runs a NameNode, a DataNode, a ResourceManager and a NodeManager until standard input ends. */
public class Yarn {
  public static void main(String[] args) {
    try {
      DefaultMetricsSystem.setMiniClusterMode(true);
      NameNode.format(new HdfsConfiguration());
      NameNode.createNameNode(new String[0], new HdfsConfiguration());
      var dataNode = DataNode.createDataNode(new String[0], new HdfsConfiguration());
      var resourceManager = new ResourceManager();
      resourceManager.init(new YarnConfiguration());
      resourceManager.start();
      var nodeManager = new NodeManager();
      nodeManager.init(new YarnConfiguration());
      nodeManager.start();
      while (!dataNode.isDatanodeFullyStarted()) Thread.sleep(100);
      System.out.println("YARN is up");
      System.in.readAllBytes();
    } catch (Throwable error) {
      error.printStackTrace();
    }
    Runtime.getRuntime().halt(1);
  }
}
