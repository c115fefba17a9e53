package dev.rowan.dialects.mysql;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import dev.rowan.dialects.Batch;
import dev.rowan.dialects.Batches;
import dev.rowan.dialects.Head;
import dev.rowan.dialects.LogException;
import dev.rowan.dialects.LogRow;
import dev.rowan.dialects.MetaRow;
import dev.rowan.dialects.ScannedLog;
import dev.rowan.dialects.SharedLog;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import org.junit.jupiter.api.Test;

/** Tests the log on a cluster whose members all accept writes, and abort those that conflict. */
abstract class MultiPrimaryContract {
  private static final int ATTEMPTS = 3000;

  /** Returns the members' client ports. */
  abstract List<Integer> ports();

  static SharedLog open(int port, String database) throws LogException {
    return new MysqlDatabase(
            "127.0.0.1:" + port, database, Map.of("user", "root", "sslMode", "disable"))
        .openLog();
  }

  @Test
  void appendsThatRaceOnDifferentMembersAreStoredExactlyIfAcknowledged() throws Exception {
    try (SharedLog log = open(ports().getFirst(), "racing");
        ExecutorService threads = Executors.newCachedThreadPool()) {
      List<Future<List<LogRow>>> writers =
          ports().stream().map(port -> threads.submit(() -> race(port))).toList();
      List<LogRow> acknowledged = new ArrayList<>();
      for (Future<List<LogRow>> writer : writers) {
        acknowledged.addAll(writer.get());
      }
      acknowledged.sort(Comparator.comparingLong(LogRow::id));

      ScannedLog stored = ScannedLog.from(log);
      assertThat(acknowledged.size()).as("some appends conflicted").isBetween(1, 3 * ATTEMPTS - 1);
      assertThat(stored.rows().size()).as("rows").isEqualTo(acknowledged.size());
      assertThat(stored.meta().size()).as("meta rows").isEqualTo(acknowledged.size());
      assertThat(stored.rows()).isEqualTo(acknowledged);
    }
  }

  /** Appends batches of one row and one meta row, and returns the acknowledged rows. */
  private static List<LogRow> race(int port) throws LogException {
    List<LogRow> acknowledged = new ArrayList<>();
    try (SharedLog log = open(port, "racing")) {
      for (int i = 0; i < ATTEMPTS; i++) {
        Batches batches = new Batches(log.head());
        ByteString id = ByteString.copyFromUtf8(UUID.randomUUID().toString());
        Batch batch = batches.next(List.of(batches.put(id, id)), new MetaRow("lease", id, id));
        try {
          log.append(batch);
          acknowledged.addAll(batch.rows());
        } catch (LogException.Conflict | LogException.Unavailable e) {
          // Both exceptions guarantee that nothing was appended, which the caller verifies.
        }
      }
    }
    return acknowledged;
  }

  @Test
  void changesAndPruningReachOtherMembers() throws Exception {
    try (SharedLog log = open(ports().getFirst(), "pruning");
        SharedLog other = open(ports().getLast(), "pruning")) {
      Head before = log.head();
      Batches batches = new Batches(before);
      LogRow old = batches.put("a", "1");
      LogRow current = batches.put("a", "2");
      assertThat(log.acquireWriteLockForRetry(before, 100)).isNotNull();
      log.append(batches.next(old, current));
      assertThat(other.changesSince(before, 100).rows()).containsExactly(old, current);

      log.append(batches.compact(current.revision()));
      log.prune(new long[] {old.id()});

      assertThat(ScannedLog.from(other).rows()).containsExactly(current);
    }
  }
}
