package dev.rowan.features.backup.transfer;

import com.google.protobuf.TextFormat;
import dev.rowan.base.command.CommandException;
import dev.rowan.base.command.Progress;
import dev.rowan.dialects.Head;
import dev.rowan.dialects.KineSummary;
import dev.rowan.dialects.KineTable;
import dev.rowan.dialects.KineWriter;
import dev.rowan.dialects.LogException;
import dev.rowan.dialects.LogRow;
import dev.rowan.dialects.MetaRow;
import dev.rowan.dialects.RowId;
import dev.rowan.dialects.SharedLog;
import dev.rowan.dialects.endpoint.Endpoint;
import dev.rowan.dialects.spool.SortedRows;
import dev.rowan.features.backup.snapshot.SnapshotBucket;
import dev.rowan.features.quorum.StoppedStore;
import dev.rowan.store.model.LeaseRows;
import dev.rowan.store.model.RowChecksum;
import dev.rowan.support.Units;
import java.time.Instant;
import java.time.ZoneOffset;
import java.time.format.DateTimeFormatter;
import java.util.HashMap;
import java.util.Locale;
import java.util.Map;

/**
 * Writes a store's current keys into kine's table, so that kine continues above the store's last
 * revision. Not thread-safe.
 *
 * <p>A row's id is its revision, so of the keys that one transaction wrote, only the first keeps
 * its revision. The others follow the last revision. The table is compacted after them, so a client
 * that resumes a watch gets either every later change, or an error.
 *
 * <pre>
 * Rowan, at revision 9    a at 4    b and c at 7
 * kine                    a at 4    b at 7    c at 10    compacted at 10, which row 11 records
 * </pre>
 */
public final class KineExport {
  private static final DateTimeFormatter KEPT_TABLE =
      DateTimeFormatter.ofPattern("'kine_kept_'yyyyMMdd_HHmmssSSS", Locale.ROOT)
          .withZone(ZoneOffset.UTC);

  private final SortedRows keys;
  private final Map<Long, Long> leaseSeconds = new HashMap<>();
  private boolean hasUsers;

  /** The checksums of the rows that were written, minus those of the rows that were read back. */
  private long unverified;

  private KineExport(SortedRows keys) {
    this.keys = keys;
  }

  /** Copies a store, and describes the result. */
  public static String write(Endpoint from, Endpoint to, Progress progress)
      throws CommandException {
    try (StoppedStore store = StoppedStore.open(from, from.spoolDirectory());
        SortedRows keys = SortedRows.create(from.spoolDirectory())) {
      if (store.log() instanceof SharedLog shared && !shared.liveInstances().isEmpty()) {
        throw new CommandException(
            "a Rowan server still serves %s, and kine would lack its later writes. Stop every instance, and repeat the command. A killed instance counts as running for %s"
                .formatted(from, Units.time(SharedLog.INSTANCE_TTL)));
      }
      KineExport export = new KineExport(keys);
      Head head = Copy.read(store.log(), null, keys::apply, export::note, progress.firstHalf());
      String report = export.replace(to, head.revision(), progress.secondHalf());
      if (store.log().head().revision() != head.revision()) {
        throw new CommandException(
            "a Rowan server has written to %s during the copy, so kine's table lacks those writes. Stop every instance, and repeat the command"
                .formatted(from));
      }
      return report;
    } catch (LogException e) {
      throw new CommandException(String.valueOf(e.getMessage()), e);
    }
  }

  private void note(MetaRow row) {
    hasUsers |= SnapshotBucket.of(row.bucket()) == SnapshotBucket.USER;
    LeaseRows.collectTtl(row, leaseSeconds);
  }

  private String replace(Endpoint to, long revision, Progress progress)
      throws LogException, CommandException {
    KineWriter.Access access = to.accessKine();
    KineSummary former = to.findKine();
    String keptAs = former == null ? null : KEPT_TABLE.format(Instant.now());
    long last = Math.max(revision, former == null ? 0 : former.revision());
    try (KineWriter table = KineWriter.begin(access, keptAs)) {
      long previous = 0;
      SortedRows.Cursor rows = keys.byId();
      for (LogRow row = rows.next(); row != null; row = rows.next()) {
        LogRow converted = convert(row, row.revision() == previous ? ++last : row.revision());
        previous = row.revision();
        table.add(converted);
        unverified += checksum(converted);
        progress.at(previous, revision);
      }
      table.finish(last);
    }
    String kept = keptAs == null ? "" : "kine's former rows are in the table " + keptAs + "\n";
    verify(to, kept);
    return "copied %s to kine's table in %s. kine continues above revision %s\n"
            .formatted(Units.count(keys.count(), "key"), to, last + 1)
        + kept
        + (hasUsers ? "WARNING: kine has no users, so each of its clients can use all keys\n" : "");
  }

  /** Replaces the lease with its TTL, as kine stores it. */
  private LogRow convert(LogRow row, long revision) throws CommandException {
    String key = row.key().toStringUtf8();
    if (!row.key().isValidUtf8() || key.contains("\0")) {
      throw new CommandException(
          "kine's keys are text, so it can't store %s. Delete that key, and repeat the command"
              .formatted(TextFormat.escapeBytes(row.key())));
    }
    long seconds =
        row.leaseId() == 0
            ? 0
            : Math.clamp(leaseSeconds.getOrDefault(row.leaseId(), 0L), 1, Integer.MAX_VALUE);
    return new LogRow(
        RowId.first(revision),
        row.key(),
        row.value(),
        row.createRevision(),
        row.version(),
        seconds);
  }

  private void verify(Endpoint to, String kept) throws LogException, CommandException {
    try (KineTable table = to.openKine()) {
      table.rows(row -> unverified -= checksum(row));
    }
    if (unverified != 0) {
      throw new CommandException(
          ("kine's table in %s differs from what was written. Stop every kine server, and repeat"
                  + " the command. %s")
              .formatted(to, kept)
              .strip());
    }
  }

  /** Leaves out the version, which kine doesn't store. */
  private static long checksum(LogRow row) {
    RowChecksum checksum = new RowChecksum();
    checksum.add(
        new LogRow(row.id(), row.key(), row.value(), row.createRevision(), 1, row.leaseId()));
    return checksum.value();
  }
}
