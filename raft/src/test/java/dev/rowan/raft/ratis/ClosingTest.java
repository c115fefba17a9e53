package dev.rowan.raft.ratis;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.rowan.harness.Suite;
import dev.rowan.raft.Cluster;
import dev.rowan.raft.RaftConfig;
import dev.rowan.raft.RaftMember;
import java.lang.reflect.Field;
import java.nio.file.Path;
import java.util.concurrent.atomic.AtomicReference;
import java.util.concurrent.locks.ReentrantReadWriteLock;
import org.apache.ratis.server.raftlog.RaftLog;
import org.apache.ratis.server.raftlog.RaftLogBase;
import org.apache.ratis.util.AwaitToRun;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

@Suite.Ci
class ClosingTest {
  @TempDir Path directory;

  private static Object field(Object of, Class<?> type, String name) throws Exception {
    Field field = type.getDeclaredField(name);
    field.setAccessible(true);
    return field.get(of);
  }

  private static Object field(Object of, String name) throws Exception {
    return field(of, of.getClass(), name);
  }

  /**
   * Ratis deadlocks here: closing holds the log's lock and waits for the eviction thread, which is
   * waiting for that lock.
   */
  @Test
  @Timeout(value = 60, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
  void closeReturnsEvenIfRatisDeadlocksOnCacheEviction() throws Exception {
    RaftConfig.Limits smallFiles =
        new RaftConfig.Limits(1 << 16, 1_000, 1 << 20, 1_000, 5, 1 << 10);
    try (Cluster cluster = new Cluster(directory, smallFiles, null).begin(1)) {
      // The newest file alone is larger than the cache.
      cluster.write("-".repeat(5_000));
      RaftLog log = ((RatisState) field(cluster.member(1), "leadership")).log();
      var lock = (ReentrantReadWriteLock) field(log, RaftLogBase.class, "lock");
      var eviction = (AwaitToRun) field(log, "cacheEviction");
      var evicting = (Thread) ((AtomicReference<?>) field(eviction, "daemon")).get();
      RaftMember member = cluster.member(1);
      await().until(() -> !lock.hasQueuedThreads() && !lock.isWriteLocked());

      Thread closing = Thread.ofPlatform().unstarted(member::close);
      Thread ratis;
      lock.readLock().lock();
      try {
        closing.start();
        ratis = ((Ratis) field(member, "ratis")).beginClosing();
        await().until(lock::hasQueuedThreads);
        eviction.signal();
        await().until(() -> lock.hasQueuedThread(evicting));
      } finally {
        lock.readLock().unlock();
      }

      closing.join();
      assertThat(ratis.isAlive()).as("Ratis still has this fault").isTrue();
    }
  }
}
