import java.io.IOException;
import java.net.URI;
import org.apache.hadoop.conf.Configuration;
import org.apache.hadoop.fs.FileSystem;
import org.apache.hadoop.fs.FileSystemContractBaseTest;
import org.apache.hadoop.fs.Path;
import org.apache.hadoop.fs.contract.*;
import org.junit.platform.engine.discovery.DiscoverySelectors;
import org.junit.platform.launcher.core.LauncherDiscoveryRequestBuilder;
import org.junit.platform.launcher.core.LauncherFactory;
import org.junit.platform.launcher.listeners.SummaryGeneratingListener;

/** Runs Hadoop's contract tests against the file system at a URI, and empties it. */
public class Contract extends AbstractFSContract {
  /** HDFS's contract options, plus one: a file becomes visible only when it is closed. */
  static final String CONTRACT_OPTIONS =
      "test.root-tests-enabled is-case-sensitive supports-append supports-atomic-directory-delete "
          + "supports-atomic-rename supports-block-locality supports-concat supports-seek "
          + "rejects-seek-past-eof supports-strict-exceptions supports-unix-permissions "
          + "rename-returns-false-if-dest-exists rename-returns-false-if-source-missing "
          + "supports-settimes supports-getfilestatus supports-positioned-readable "
          + "create-visibility-delayed";

  static URI uri;

  public static void main(String[] args) {
    uri = URI.create(args[0]);
    var request = LauncherDiscoveryRequestBuilder.request();
    for (var suite : Contract.class.getDeclaredClasses()) {
      request.selectors(DiscoverySelectors.selectClass(suite));
    }
    var listener = new SummaryGeneratingListener();
    LauncherFactory.create().execute(request.build(), listener);
    var summary = listener.getSummary();
    for (var failure : summary.getFailures()) {
      var name = failure.getTestIdentifier().getDisplayName();
      System.out.println("FAILED " + name + ": " + failure.getException());
    }
    System.out.printf(
        "%d run, %d failed, %d skipped%n",
        summary.getTestsStartedCount(), summary.getTotalFailureCount(), summary.getTestsAbortedCount());
    System.exit(0);
  }

  Contract(Configuration settings) {
    super(settings);
    for (var name : CONTRACT_OPTIONS.split(" ")) settings.setBoolean("fs.contract." + name, true);
  }

  public FileSystem getTestFileSystem() throws IOException {
    return FileSystem.get(uri, getConf());
  }

  public String getScheme() {
    return uri.getScheme();
  }

  public Path getTestPath() {
    return new Path("/test");
  }

  public static class Base extends FileSystemContractBaseTest {
    public Base() throws IOException { fs = FileSystem.newInstance(uri, new Configuration()); }
  }

  public static class Append extends AbstractContractAppendTest {
    protected AbstractFSContract createContract(Configuration c) { return new Contract(c); }
  }

  public static class Concat extends AbstractContractConcatTest {
    protected AbstractFSContract createContract(Configuration c) { return new Contract(c); }
  }

  public static class ContentSummary extends AbstractContractContentSummaryTest {
    protected AbstractFSContract createContract(Configuration c) { return new Contract(c); }
  }

  public static class CopyFromLocal extends AbstractContractCopyFromLocalTest {
    protected AbstractFSContract createContract(Configuration c) { return new Contract(c); }
  }

  public static class Create extends AbstractContractCreateTest {
    protected AbstractFSContract createContract(Configuration c) { return new Contract(c); }
  }

  public static class Delete extends AbstractContractDeleteTest {
    protected AbstractFSContract createContract(Configuration c) { return new Contract(c); }
  }

  public static class GetFileStatus extends AbstractContractGetFileStatusTest {
    protected AbstractFSContract createContract(Configuration c) { return new Contract(c); }
  }

  public static class Mkdir extends AbstractContractMkdirTest {
    protected AbstractFSContract createContract(Configuration c) { return new Contract(c); }
  }

  public static class Open extends AbstractContractOpenTest {
    protected AbstractFSContract createContract(Configuration c) { return new Contract(c); }
  }

  public static class Rename extends AbstractContractRenameTest {
    protected AbstractFSContract createContract(Configuration c) { return new Contract(c); }
  }

  public static class RootDirectory extends AbstractContractRootDirectoryTest {
    protected AbstractFSContract createContract(Configuration c) { return new Contract(c); }
  }

  public static class Seek extends AbstractContractSeekTest {
    protected AbstractFSContract createContract(Configuration c) { return new Contract(c); }
  }

  public static class SetTimes extends AbstractContractSetTimesTest {
    protected AbstractFSContract createContract(Configuration c) { return new Contract(c); }
  }
}
