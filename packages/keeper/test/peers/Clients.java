// Usage: java Clients.java ADDRESS
//
// Uses ZooKeeper's client and Curator, and prints what each scenario has observed as `NAME: VALUES`.
import static java.util.concurrent.TimeUnit.MILLISECONDS;
import static org.apache.zookeeper.CreateMode.*;
import static org.apache.zookeeper.ZooDefs.Ids.*;

import java.util.*;
import java.util.concurrent.*;
import java.util.concurrent.atomic.*;
import org.apache.curator.framework.*;
import org.apache.curator.framework.recipes.atomic.*;
import org.apache.curator.framework.recipes.barriers.*;
import org.apache.curator.framework.recipes.cache.*;
import org.apache.curator.framework.recipes.leader.*;
import org.apache.curator.framework.recipes.locks.*;
import org.apache.curator.retry.RetryNTimes;
import org.apache.zookeeper.*;
import org.apache.zookeeper.data.Stat;

public class Clients {
  static final int WORKERS = 3;
  static String address;

  interface Work {
    void run(CuratorFramework client) throws Exception;
  }

  public static void main(String[] arguments) {
    address = arguments[0];
    try {
      plainClient();
      locks();
      leaders();
      barriers();
      atomicValue();
      caches();
      System.exit(0);
    } catch (Throwable error) {
      error.printStackTrace();
      System.exit(1);
    }
  }

  static void plainClient() throws Exception {
    var events = new LinkedBlockingQueue<String>();
    Watcher watcher = event -> {
      if (event.getPath() != null) events.add(event.getType() + " " + event.getPath());
    };
    try (var zk = new ZooKeeper(address, 30_000, null)) {
      var stat = new Stat();
      zk.create("/j", null, OPEN_ACL_UNSAFE, PERSISTENT, stat);
      report("null data", zk.getData("/j", false, null), stat.getDataLength());
      var results = zk.multi(List.of(
          Op.create("/j/e-", new byte[1], OPEN_ACL_UNSAFE, EPHEMERAL_SEQUENTIAL),
          Op.create("/j/c", new byte[0], OPEN_ACL_UNSAFE, CONTAINER),
          Op.setData("/j", "one".getBytes(), 0)));
      report("multi", ((OpResult.CreateResult) results.get(0)).getPath(), zk.getEphemerals("/j"), zk.getAllChildrenNumber("/j"));
      report("failed multi", failure(() -> zk.multi(List.of(Op.delete("/j/c", -1), Op.check("/j", 7)))), zk.exists("/j/c", false) != null);
      var reads = zk.multi(List.of(Op.getData("/missing"), Op.getData("/j")));
      report("multiRead", ((OpResult.ErrorResult) reads.get(0)).getErr(), new String(((OpResult.GetDataResult) reads.get(1)).getData()));
      report("TTL", failure(() -> zk.create("/t", null, OPEN_ACL_UNSAFE, PERSISTENT_WITH_TTL, null, 1_000)));

      zk.addAuthInfo("digest", "ada:secret".getBytes());
      zk.create("/j/private", null, CREATOR_ALL_ACL, PERSISTENT);
      try (var stranger = new ZooKeeper(address + "/j", 30_000, null)) {
        report("ACL and chroot", zk.whoAmI().get(0).getUser(), failure(() -> stranger.getData("/private", false, null)));
      }

      zk.addWatch("/j", watcher, AddWatchMode.PERSISTENT_RECURSIVE);
      zk.setData("/j/c", null, -1);
      var before = events.take();
      var reconnected = new Semaphore(0);
      zk.register(event -> {
        if (event.getState() == Watcher.Event.KeeperState.SyncConnected) reconnected.release();
      });
      zk.getTestable().closeSocket();
      reconnected.acquire();
      zk.delete("/j/c", -1);
      var after = events.take();
      zk.removeWatches("/j", watcher, Watcher.WatcherType.Any, false);
      report("watches across a reconnection", before, after, events.take(), zk.getEphemerals().size());
    }
  }

  static void locks() throws Exception {
    var holders = new AtomicInteger();
    var seen = new CopyOnWriteArrayList<Integer>();
    onEach(client -> {
      var mutex = new InterProcessMutex(client, "/mutex");
      for (int turn = 0; turn < 10; turn++) {
        mutex.acquire();
        holders.incrementAndGet();
        client.checkExists().forPath("/mutex");
        seen.add(holders.getAndDecrement());
        mutex.release();
      }
    });
    report("mutex", seen.size(), Collections.max(seen));
    try (var a = connect(); var b = connect()) {
      var first = new InterProcessReadWriteLock(a, "/rw");
      var second = new InterProcessReadWriteLock(b, "/rw");
      first.readLock().acquire();
      second.readLock().acquire();
      second.readLock().release();
      var whileRead = second.writeLock().acquire(0, MILLISECONDS);
      first.readLock().release();
      report("read-write lock", whileRead, second.writeLock().acquire(0, MILLISECONDS));

      var leases = new InterProcessSemaphoreV2(a, "/semaphore", 2).acquire(2);
      var semaphore = new InterProcessSemaphoreV2(b, "/semaphore", 2);
      var whileFull = semaphore.acquire(200, MILLISECONDS) != null;
      leases.iterator().next().close();
      report("semaphore", whileFull, semaphore.acquire() != null);
    }
  }

  static void leaders() throws Exception {
    try (var b = connect()) {
      var a = connect();
      var first = new LeaderLatch(a, "/latch", "first");
      first.start();
      first.await();
      var second = new LeaderLatch(b, "/latch", "second");
      second.start();
      var before = second.getLeader().getId();
      a.close();
      second.await();
      report("leader latch", before, second.getLeader().getId());
    }
    var leaders = new AtomicInteger();
    var seen = new CopyOnWriteArrayList<Integer>();
    onEach(client -> {
      var led = new CountDownLatch(1);
      try (var selector = new LeaderSelector(client, "/selector", new LeaderSelectorListenerAdapter() {
        public void takeLeadership(CuratorFramework leader) throws Exception {
          leaders.incrementAndGet();
          leader.checkExists().forPath("/selector");
          seen.add(leaders.getAndDecrement());
          led.countDown();
        }
      })) {
        selector.start();
        led.await();
      }
    });
    report("leader selector", seen);
  }

  static void barriers() throws Exception {
    try (var a = connect(); var b = connect()) {
      new DistributedBarrier(a, "/barrier").setBarrier();
      var barrier = new DistributedBarrier(b, "/barrier");
      var whileSet = barrier.waitOnBarrier(50, MILLISECONDS);
      new DistributedBarrier(a, "/barrier").removeBarrier();
      report("barrier", whileSet, barrier.waitOnBarrier(60_000, MILLISECONDS));
    }
    var arrived = new AtomicInteger();
    var seen = new CopyOnWriteArrayList<Integer>();
    var entered = new CyclicBarrier(WORKERS);
    onEach(client -> {
      var barrier = new DistributedDoubleBarrier(client, "/double", WORKERS);
      arrived.incrementAndGet();
      barrier.enter();
      seen.add(arrived.get());
      entered.await();
      barrier.leave();
    });
    report("double barrier", seen);
  }

  static void atomicValue() throws Exception {
    onEach(client -> {
      var counter = new DistributedAtomicLong(client, "/counter", new RetryNTimes(1_000, 1));
      for (int turn = 0; turn < 10; turn++) counter.increment();
    });
    try (var client = connect()) {
      report("atomic value", new DistributedAtomicLong(client, "/counter", new RetryNTimes(0, 0)).get().postValue());
    }
  }

  @SuppressWarnings("deprecation")
  static void caches() throws Exception {
    try (var writer = connect(); var reader = connect();
        var cache = CuratorCache.build(reader, "/cache"); var tree = new TreeCache(reader, "/tree")) {
      var events = new LinkedBlockingQueue<String>();
      cache.listenable().addListener((type, old, now) -> events.add(type + " " + (now == null ? old : now).getPath()));
      tree.getListenable().addListener((client, event) -> {
        if (event.getData() != null) events.add(event.getType() + " " + event.getData().getPath());
      });
      for (var root : List.of("/cache", "/tree")) {
        writer.create().forPath(root);
        if (root.equals("/cache")) cache.start();
        else tree.start();
        var initial = events.take();
        writer.create().forPath(root + "/a");
        var created = events.take();
        writer.setData().forPath(root + "/a", new byte[1]);
        var changed = events.take();
        writer.delete().forPath(root + "/a");
        report(root.equals("/cache") ? "CuratorCache" : "TreeCache", initial, created, changed, events.take());
      }
    }
  }

  static CuratorFramework connect() throws Exception {
    var client = CuratorFrameworkFactory.builder().connectString(address).defaultData(new byte[0]).retryPolicy(new RetryNTimes(0, 0)).build();
    client.start();
    client.blockUntilConnected();
    return client;
  }

  /** Runs the work concurrently, each time in its own session. */
  static void onEach(Work work) throws Exception {
    Callable<Void> task = () -> {
      try (var client = connect()) {
        work.run(client);
        return null;
      }
    };
    for (var result : Executors.newCachedThreadPool().invokeAll(Collections.nCopies(WORKERS, task))) result.get();
  }

  static String failure(Callable<?> call) throws Exception {
    try {
      return "succeeded with " + call.call();
    } catch (KeeperException error) {
      return error.code().name();
    }
  }

  static void report(String name, Object... values) {
    System.out.println(name + ": " + String.join(", ", Arrays.stream(values).map(String::valueOf).toList()));
  }
}
