package dev.rowan.dialects.mysql;

import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.rowan.dialects.Batches;
import dev.rowan.dialects.Head;
import dev.rowan.dialects.LogException;
import dev.rowan.dialects.SharedLog;
import dev.rowan.harness.MysqlGroup;
import dev.rowan.harness.MysqlServer;
import dev.rowan.harness.Suite;
import java.util.Map;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;

/**
 * Tests the log on a Group Replication primary that has lost contact with the other members, which
 * may have elected a new primary.
 */
@Suite.Failover
final class SinglePrimaryGroupTest {
  @AutoClose private final MysqlGroup group = MysqlGroup.singlePrimary();
  private final MysqlServer primary = group.members().getFirst();

  private SharedLog open(String timeoutMillis) throws LogException {
    return new MysqlDatabase(
            "127.0.0.1:" + primary.port(),
            "rowan",
            Map.of("user", "root", "sslMode", "disable", "socketTimeout", timeoutMillis))
        .openLog();
  }

  private void isolatePrimary() {
    group.members().stream().skip(1).forEach(MysqlServer::hang);
  }

  @Test
  void isolatedPrimaryDoesNotConfirmItsHead() throws Exception {
    try (SharedLog log = open("5000")) {
      Head head = log.head();

      isolatePrimary();

      assertThatThrownBy(log::head).isInstanceOf(LogException.Unavailable.class);
      assertThatThrownBy(() -> log.changesSince(head, 100))
          .isInstanceOf(LogException.Unavailable.class);
    }
  }

  /** The other members may still commit a transaction that the primary reports as failed. */
  @Test
  void commitThatIsolatedPrimaryAbandonsHasUnknownOutcome() throws Exception {
    primary.execute("SET GLOBAL group_replication_unreachable_majority_timeout = 1");
    try (SharedLog log = open("60000")) {
      Head head = log.head();
      Batches batches = new Batches(head);
      // Acquiring the lock starts the transaction while the group is still complete.
      var _ = log.acquireWriteLockForRetry(head, 100);

      isolatePrimary();

      assertThatThrownBy(() -> log.append(batches.next(batches.put("a", "1"))))
          .isInstanceOf(LogException.UnknownOutcome.class)
          .hasMessageContaining("has the primary changed");
    }
  }
}
