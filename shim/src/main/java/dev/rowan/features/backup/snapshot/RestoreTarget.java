package dev.rowan.features.backup.snapshot;

import dev.rowan.base.command.CommandException;
import dev.rowan.dialects.BulkLoad;
import dev.rowan.dialects.DatabaseLog;
import dev.rowan.dialects.Head;
import dev.rowan.dialects.LogException;
import dev.rowan.dialects.LogRow;
import dev.rowan.dialects.LogScans;
import dev.rowan.dialects.MetaRow;
import dev.rowan.dialects.RevisionLog;
import dev.rowan.dialects.endpoint.Endpoint;
import dev.rowan.features.quorum.SeededMember;
import dev.rowan.store.ImportHash;
import dev.rowan.store.StoreConfig;
import dev.rowan.store.model.KvHash;
import java.nio.file.Files;
import org.jspecify.annotations.Nullable;

/**
 * The empty target store of a restore, a copy or an import. The data is loaded in a single
 * transaction. After the commit, the store is read back once and compared with what was written.
 * Not thread-safe.
 */
public final class RestoreTarget implements AutoCloseable {
  private final String name;
  private final @Nullable RevisionLog log;
  private final BulkLoad bulkLoad;
  private final RowBatcher batching;
  private final ContentChecksum expected = new ContentChecksum();
  private OversizedKeys oversized =
      new OversizedKeys(StoreConfig.DEFAULTS.limits().requestBytesMax());

  /** Computes the hash of the keys; null if no hash was requested. */
  private final @Nullable ImportHash hashing;

  /**
   * Creates a target that writes through the given bulk load.
   *
   * @param name the name of the store, for use in messages
   * @param log used to read the store back; null if only the store's server can read it
   */
  RestoreTarget(String name, BulkLoad bulkLoad, @Nullable RevisionLog log) {
    this(name, bulkLoad, log, null);
  }

  private RestoreTarget(
      String name, BulkLoad bulkLoad, @Nullable RevisionLog log, @Nullable ImportHash hashing) {
    this.name = name;
    this.log = log;
    this.bulkLoad = bulkLoad;
    this.hashing = hashing;
    batching = new RowBatcher(bulkLoad);
  }

  /**
   * Opens a store, or creates it if it is missing.
   *
   * @throws LogException.Conflict if it isn't empty
   */
  public static RestoreTarget open(Endpoint endpoint) throws LogException {
    return open(endpoint, null);
  }

  /**
   * Opens a member of a new quorum.
   *
   * @param state a number that identifies the restored state. Members with different numbers reject
   *     each other
   */
  public static RestoreTarget open(SeededMember member, long state) throws LogException {
    BulkLoad bulkLoad = member.fill(Math.max(1, state & Long.MAX_VALUE));
    return new RestoreTarget(member.file().toString(), bulkLoad, null);
  }

  /** Fails if the member's directory already exists. */
  public static void checkNew(SeededMember member) throws CommandException {
    if (Files.exists(member.directory())) {
      throw new CommandException(
          member.directory()
              + " belongs to a member that has already run or been restored: delete its "
              + "data directory, or specify another. If the directory belongs to another "
              + "program, specify another data directory");
    }
  }

  /** Opens a store as {@link #open} does. The report will include the hash of the store's keys. */
  static RestoreTarget openHashed(Endpoint endpoint) throws LogException {
    return open(endpoint, new ImportHash());
  }

  private static RestoreTarget open(Endpoint endpoint, @Nullable ImportHash hashing)
      throws LogException {
    DatabaseLog log = endpoint.open(false);
    try {
      return new RestoreTarget(endpoint.toString(), log.beginBulkLoad(), log, hashing);
    } catch (LogException e) {
      log.close();
      throw e;
    }
  }

  /**
   * Rejects a non-empty store early, to avoid a long and useless download. This method creates
   * nothing, and {@link #open} repeats the check.
   *
   * @throws LogException.Conflict if the store isn't empty
   */
  public static void checkEmpty(Endpoint endpoint) throws LogException {
    try (RevisionLog log = endpoint.openExisting()) {
      log.head().checkFresh();
    } catch (LogException.Unavailable e) {
      // Ignore the failure. Either the store doesn't exist yet, or open() will report why it is
      // unreachable.
    }
  }

  /**
   * Overrides the default request size limit. Keys that exceed the limit are listed in the report.
   * Must be called before any row is added.
   */
  public void limitRequests(long bytesMax) {
    oversized = new OversizedKeys(bytesMax);
  }

  /** Adds a row. Rows must be added in ascending ID order. */
  public void add(LogRow row) throws LogException {
    expected.row(row);
    oversized.add(row);
    if (hashing != null) {
      hashing.add(row);
    }
    batching.add(row);
  }

  /** Adds a meta row. Each combination of bucket and ID may be added only once. */
  public void add(MetaRow row) throws LogException {
    expected.meta(row);
    batching.add(row);
  }

  /**
   * Commits, then reads everything back and compares it with what was written.
   *
   * @param compactRevision the compact revision, or -1 if the store was never compacted
   * @throws LogException if nothing was written, or the outcome is unknown
   * @throws CommandException if everything was written, but the store can't be read or contains
   *     different data; the message says which
   */
  public RestoreReport finish(long revision, long compactRevision)
      throws LogException, CommandException {
    batching.flush();
    Head head = bulkLoad.finish(revision, compactRevision, Math.max(0, compactRevision));
    if (log != null) {
      // Close the bulk load first, because the comparison may need its connection.
      bulkLoad.close();
    }
    KvHash hash = log == null ? null : compare(log, head);
    return new RestoreReport(name, head, expected.rows(), expected.meta(), hash, oversized.names());
  }

  /**
   * Compares the store with what was written, and returns the hash of the keys if it was requested.
   * A single scan serves both purposes.
   */
  private @Nullable KvHash compare(RevisionLog written, Head head) throws CommandException {
    ContentChecksum found = new ContentChecksum();
    if (hashing == null) {
      scan(written, found);
      check(found.same(expected), found);
      return null;
    }
    hashing.finish(head);
    scan(written, new TeeVisitor(found, hashing));
    check(found.same(expected) && hashing.hash().isPresent(), found);
    return hashing.hash().orElseThrow();
  }

  private void scan(RevisionLog written, LogScans.ScanVisitor visitor) throws CommandException {
    try {
      written.scan(Long.MAX_VALUE, visitor);
    } catch (LogException e) {
      throw new CommandException.Unverified(
          "everything was written into "
              + name
              + ", but could not be read back for verification: "
              + e.getMessage()
              + ". Delete the store, and start again",
          e);
    }
  }

  private void check(boolean same, ContentChecksum found) throws CommandException {
    if (!same) {
      throw new CommandException(
          name
              + " does not contain what was written into it: "
              + found
              + ", instead of "
              + expected
              + ". Either another process changed it concurrently, or it is damaged: delete"
              + " the store, and start again");
    }
  }

  /** Forwards one scan to two visitors. */
  private record TeeVisitor(LogScans.ScanVisitor first, LogScans.ScanVisitor second)
      implements LogScans.ScanVisitor {
    @Override
    public boolean head(Head head) {
      return first.head(head) && second.head(head);
    }

    @Override
    public void meta(MetaRow row) {
      first.meta(row);
      second.meta(row);
    }

    @Override
    public void row(LogRow row) {
      first.row(row);
      second.row(row);
    }
  }

  /** Rolls back unless {@link #finish} has committed. */
  @Override
  public void close() {
    bulkLoad.close();
    if (log != null) {
      log.close();
    }
  }
}
