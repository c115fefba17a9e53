package dev.rowan.dialects.postgres;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.zaxxer.hikari.HikariDataSource;
import dev.rowan.dialects.Head;
import dev.rowan.dialects.SharedLog;
import dev.rowan.harness.Suite;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Tests postponed notifications, and the evidence on which they are postponed. */
@Suite.Ci
final class PostgresNotifierTest {
  private static final Duration BRIEFLY = Duration.ofMillis(1);

  private String name;
  private PostgresDatabase database;
  private PostgresConnections connections;
  private PostgresNotifier notifier;
  private SharedLog other;

  @BeforeEach
  void open() throws Exception {
    name = Server.newStore();
    database = new PostgresDatabase(Server.host(), name, Server.login());
    other = database.openLog();
    var pool = new HikariDataSource();
    pool.setJdbcUrl("jdbc:postgresql://" + Server.host() + "/" + name);
    pool.setUsername("postgres");
    pool.setMaximumPoolSize(2);
    connections = new PostgresConnections(database, pool, () -> {});
    notifier = new PostgresNotifier(connections, database.schema().channel(), "1");
    assertThat(other.awaitAppend(BRIEFLY)).isEqualTo(SharedLog.NO_NOTIFICATION);
  }

  @AfterEach
  void close() {
    connections.close();
    other.close();
  }

  @Test
  void postponedNotificationIsSentOnceAppendsHaveStopped() throws Exception {
    for (long position = 7; position < 10; position++) {
      long began = System.nanoTime();

      notifier.appended(position, true);

      assertThat(other.awaitAppend(Duration.ofSeconds(20))).isEqualTo(position);
      assertThat(Duration.ofNanos(System.nanoTime() - began)).isGreaterThan(PostgresNotifier.QUIET);
    }
  }

  @Test
  void notificationsAreSentEvenIfEveryAppendPostponesThem() throws Exception {
    long began = System.nanoTime();
    long position = 1;
    for (int received = 0; received < 2; ) {
      assertThat(Duration.ofNanos(System.nanoTime() - began)).isLessThan(Duration.ofSeconds(20));
      notifier.appended(++position, true);
      received += other.awaitAppend(BRIEFLY) == SharedLog.NO_NOTIFICATION ? 0 : 1;
    }
  }

  @Test
  void writeLockReportsWhetherItWasInUse() throws Exception {
    var lock = new PostgresWriteLock(connections, database.schema());
    Head head = other.head();

    // The wait has a timeout, which a busy machine can exceed.
    await()
        .until(() -> {
          assertThat(other.acquireWriteLock(head, 100)).isNotNull();
          var acquiring = CompletableFuture.supplyAsync(() -> lock.acquire(head, 100));
          await().until(() -> acquiring.isDone() || Server.blockedSessions(name) == 1);
          other.releaseWriteLock();
          return acquiring.get() != null;
        });
    assertThat(lock.waited()).isTrue();
    lock.release();

    assertThat(lock.acquire(head, 100)).isNotNull();
    assertThat(lock.waited()).isFalse();
    lock.release();
  }
}
