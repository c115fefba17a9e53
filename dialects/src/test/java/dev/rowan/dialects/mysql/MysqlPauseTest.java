package dev.rowan.dialects.mysql;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import com.google.protobuf.ByteString;
import dev.rowan.dialects.Batch;
import dev.rowan.dialects.Batches;
import dev.rowan.dialects.Head;
import dev.rowan.dialects.LogException;
import dev.rowan.dialects.LogRow;
import dev.rowan.dialects.RevisionLog;
import dev.rowan.dialects.ScannedLog;
import dev.rowan.dialects.SharedLog;
import dev.rowan.harness.Suite;
import dev.rowan.harness.TcpProxy;
import dev.rowan.harness.TcpProxy.Route;
import java.time.Duration;
import java.util.Arrays;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import org.junit.jupiter.api.Test;

/** Tests an instance that holds locks while its link to the database is stalled or slow. */
@Suite.Databases
final class MysqlPauseTest {
  /**
   * The number of bytes after which the connection blocks. This offset falls within the batch's
   * second packet.
   */
  private static final long STOPS_AFTER = 1L << 20;

  private final Route route = new Route();

  /**
   * The maximum time that other instances may be blocked, which is less than the request timeout.
   */
  private static final Duration OTHERS_WAIT_MAX = Duration.ofSeconds(5);

  @Test
  void locksOfStalledInstanceAreReleasedQuickly() throws Exception {
    String database = Server.newDatabase();
    try (RevisionLog log = Server.open(database);
        TcpProxy proxy = TcpProxy.to(Server.host(), route);
        RevisionLog paused = Server.open(proxy.host(), database, Server.login());
        ExecutorService threads = Executors.newSingleThreadExecutor()) {
      route.requests().holdAfter(STOPS_AFTER);
      Batch large = largeBatch(new Batches(log.head()));
      Batches batches = new Batches(log.head());
      LogRow row = batches.put("a", "1");
      Future<?> appending =
          threads.submit(() -> {
            paused.append(large);
            return paused;
          });
      await().until(route.requests()::isHeld);

      long started = System.nanoTime();
      log.append(batches.next(row));

      assertThat(Duration.ofNanos(System.nanoTime() - started)).isLessThan(OTHERS_WAIT_MAX);
      route.restore();
      assertThatThrownBy(appending::get).hasCauseInstanceOf(LogException.class);
      assertThatThrownBy(() -> paused.append(large)).isInstanceOf(LogException.Conflict.class);
      assertThat(ScannedLog.from(log).rows()).containsExactly(row);
    }
  }

  /** The download would take a quarter of a minute, and a blocked append fails after 4 s. */
  @Test
  void slowDownloadOfChangesDoesNotProlongWriteLock() throws Exception {
    String database = Server.newDatabase();
    try (ExecutorService threads = Executors.newSingleThreadExecutor();
        RevisionLog log = Server.open(database);
        TcpProxy link = TcpProxy.to(Server.host(), route);
        SharedLog slow = Server.open(link.host(), database, Server.login())) {
      Batches batches = new Batches(log.head());
      Head known = batches.head();
      for (int i = 0; i < 30; i++) {
        log.append(batches.next(batches.put("large", "v".repeat(1_000_000))));
      }
      route.responses().limit(2_000_000);
      var locking = threads.submit(() -> slow.acquireWriteLockForRetry(known, 100));
      await().until(() -> route.responses().bytes() > 1_000_000);

      log.append(batches.next(batches.put("a", "1")));

      assertThat(locking).isNotDone();
      route.restore();
      assertThat(locking.get().rows()).isNotEmpty();
      slow.releaseWriteLock();
    }
  }

  /**
   * Builds a batch that needs two packets, because Rowan budgets two bytes for each byte of data to
   * allow for escaping. The first packet is small, so that the server can run it and roll it back
   * quickly even on a slow machine.
   */
  private static Batch largeBatch(Batches batches) {
    byte[] large = new byte[8 << 20];
    Arrays.fill(large, (byte) 'v');
    return batches.next(
        batches.put("k0", "small"),
        batches.put(ByteString.copyFromUtf8("k1"), ByteString.copyFrom(large)));
  }
}
