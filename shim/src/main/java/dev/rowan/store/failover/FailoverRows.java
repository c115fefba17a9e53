package dev.rowan.store.failover;

import static java.util.Objects.requireNonNull;

import com.google.protobuf.ByteString;
import dev.rowan.dialects.MetaRow;
import dev.rowan.dialects.failover.Epoch;
import dev.rowan.dialects.failover.RewindableLog;
import dev.rowan.store.model.KnownState;
import dev.rowan.store.model.RevisionSkip;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The meta rows of {@link RewindableLog#BUCKET}. Immutable.
 *
 * <pre>
 * epoch          the timeline on which the store accepts writes ({@link Epoch})
 * time           a timestamp that precedes every revision after the current one
 * skip           the last {@link RevisionSkip}
 * instance/ID    an instance that may acknowledge writes, registered by its first batch
 * report/ID      the latest head that an instance knew when it detected a timeline change
 * </pre>
 */
final class FailoverRows {
  private static final ByteString TIME = ByteString.copyFromUtf8("time");
  private static final String INSTANCE = "instance/";
  private static final String REPORT = "report/";

  private final Map<ByteString, MetaRow> rows;

  /**
   * An instance's report of its latest known head.
   *
   * @param fingerprint identifies the server that the report was written for, because replication
   *     may copy the report to another server
   * @param epoch the store's epoch number at the time of the report
   */
  record Report(long fingerprint, long epoch, long position, long token, long revision) {
    static Report decode(ByteString content) {
      long[] fields =
          Stream.of(content.toStringUtf8().split(" ", -1)).mapToLong(Long::parseLong).toArray();
      return new Report(fields[0], fields[1], fields[2], fields[3], fields[4]);
    }

    MetaRow row(long instanceId) {
      return FailoverRows.row(
          id(REPORT, instanceId),
          fingerprint + " " + epoch + " " + position + " " + token + " " + revision);
    }
  }

  private FailoverRows(Map<ByteString, MetaRow> rows) {
    this.rows = rows;
  }

  /** Extracts this bucket's rows from a list of meta rows. */
  static FailoverRows of(List<MetaRow> all) {
    return new FailoverRows(Map.of()).with(all);
  }

  FailoverRows with(List<MetaRow> changes) {
    Map<ByteString, MetaRow> changed = null;
    for (MetaRow row : changes) {
      if (row.bucket().equals(RewindableLog.BUCKET)) {
        changed = changed == null ? new HashMap<>(rows) : changed;
        if (row.blob() == null) {
          changed.remove(row.id());
        } else {
          changed.put(row.id(), row);
        }
      }
    }
    return changed == null ? this : new FailoverRows(changed);
  }

  private @Nullable ByteString content(ByteString id) {
    MetaRow row = rows.get(id);
    return row == null ? null : row.blob();
  }

  @Nullable Epoch epoch() {
    return Epoch.findIn(rows.values());
  }

  /** Returns the epoch number, or 0 if the store has no epoch yet. */
  long epochNumber() {
    Epoch epoch = epoch();
    return epoch == null ? 0 : epoch.number();
  }

  /** Returns the stored timestamp in milliseconds since 1970, or 0 if there is none. */
  long timeMillis() {
    ByteString content = content(TIME);
    return content == null ? 0 : Long.parseLong(content.toStringUtf8());
  }

  /**
   * Returns an upper bound on the number of revisions that were issued after the state that these
   * rows belong to.
   *
   * @param newest the highest revision that is known to have been issued
   * @param recorded supplies the time of that state if these rows don't, as in a SQLite file
   */
  long revisionsToSkip(long newest, @Nullable KnownState recorded, long nowMillis) {
    long since = timeMillis() != 0 || recorded == null ? timeMillis() : recorded.timeMillis();
    Duration age = since == 0 ? Duration.ZERO : Duration.ofMillis(nowMillis - since);
    return RevisionSkip.amount(age, newest);
  }

  @Nullable RevisionSkip skip() {
    ByteString content = content(RevisionSkip.ID);
    return content == null ? null : RevisionSkip.decode(content);
  }

  /**
   * Returns whether the store has skipped past the given revision. Clients that saw that revision
   * must then reload all their data.
   */
  boolean skippedPast(long revision) {
    RevisionSkip skip = skip();
    return skip != null && skip.to() > revision;
  }

  boolean isRegistered(long instanceId) {
    return rows.containsKey(id(INSTANCE, instanceId));
  }

  Set<Long> registered() {
    return instances(INSTANCE);
  }

  Map<Long, Report> reports() {
    Map<Long, Report> reports = new HashMap<>();
    for (long instanceId : instances(REPORT)) {
      reports.put(instanceId, Report.decode(requireNonNull(content(id(REPORT, instanceId)))));
    }
    return reports;
  }

  private Set<Long> instances(String prefix) {
    return rows.keySet().stream()
        .map(ByteString::toStringUtf8)
        .filter(id -> id.startsWith(prefix))
        .map(id -> Long.parseUnsignedLong(id.substring(prefix.length()), 16))
        .collect(Collectors.toSet());
  }

  /**
   * Returns the meta rows for the final batch of a recovery. These rows also delete all reports.
   */
  List<MetaRow> completionRows(@Nullable Epoch next, long nowMillis) {
    List<MetaRow> changes = new ArrayList<>();
    instances(REPORT).forEach(instanceId -> changes.add(row(id(REPORT, instanceId), null)));
    if (next != null) {
      changes.add(next.row());
      changes.add(time(nowMillis));
    }
    return changes;
  }

  static MetaRow time(long millis) {
    return row(TIME, Long.toString(millis));
  }

  static MetaRow registration(long instanceId, boolean registered) {
    return row(id(INSTANCE, instanceId), registered ? "registered" : null);
  }

  private static ByteString id(String prefix, long instanceId) {
    return ByteString.copyFromUtf8(prefix + Long.toHexString(instanceId));
  }

  private static MetaRow row(ByteString id, @Nullable String content) {
    return new MetaRow(
        RewindableLog.BUCKET, id, content == null ? null : ByteString.copyFromUtf8(content));
  }
}
