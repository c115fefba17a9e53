package dev.rowan.backup.snapshot;

import dev.rowan.dialects.Filling;
import dev.rowan.dialects.Head;
import dev.rowan.dialects.LogException;
import dev.rowan.dialects.LogRow;
import dev.rowan.dialects.LogScans;
import dev.rowan.dialects.MetaRow;
import dev.rowan.dialects.RevisionLog;
import dev.rowan.dialects.endpoint.Endpoint;
import dev.rowan.quorum.SeededMember;
import dev.rowan.store.ImportHash;
import dev.rowan.store.StoreConfig;
import dev.rowan.store.model.KvHash;
import java.nio.file.Files;
import org.jspecify.annotations.Nullable;

/**
 * An empty store that a restore, a copy or an import fills in one transaction. Afterwards it reads
 * the store once, and compares it with what was written. Not thread safe.
 */
public final class RestoreTarget implements AutoCloseable {
  private final String name;
  private final @Nullable RevisionLog log;
  private final Filling filling;
  private final Batching batching;
  private final ContentChecksum given = new ContentChecksum();
  private OversizedKeys oversized =
      new OversizedKeys(StoreConfig.DEFAULTS.limits().requestBytesMax());

  /** Null if no hash is wanted. */
  private final @Nullable ImportHash hashing;

  /**
   * Fills a store.
   *
   * @param name the store's, for messages
   * @param log to read the store again; null if only its server can read it
   */
  RestoreTarget(String name, Filling filling, @Nullable RevisionLog log) {
    this(name, filling, log, null);
  }

  private RestoreTarget(
      String name, Filling filling, @Nullable RevisionLog log, @Nullable ImportHash hashing) {
    this.name = name;
    this.log = log;
    this.filling = filling;
    this.hashing = hashing;
    batching = new Batching(filling);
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
   * @param state identifies the restored state. Members with another number refuse each other
   */
  public static RestoreTarget open(SeededMember member, long state) throws LogException {
    Filling filling = member.fill(Math.max(1, state & Long.MAX_VALUE));
    return new RestoreTarget(member.file().toString(), filling, null);
  }

  /** Rejects the directory of a member that exists already. */
  public static void checkNew(SeededMember member) throws CommandException {
    if (Files.exists(member.folder())) {
      throw new CommandException(
          member.folder()
              + " is of a member that has run or was restored: delete its data directory, or name"
              + " another. If the directory is another program's, name another data directory");
    }
  }

  /** Opens a store as {@link #open} does; the report will have the hash of its keys. */
  static RestoreTarget openHashed(Endpoint endpoint) throws LogException {
    return open(endpoint, new ImportHash());
  }

  private static RestoreTarget open(Endpoint endpoint, @Nullable ImportHash hashing)
      throws LogException {
    RevisionLog log = endpoint.open(false);
    try {
      return new RestoreTarget(endpoint.toString(), log.fill(), log, hashing);
    } catch (LogException e) {
      log.close();
      throw e;
    }
  }

  /**
   * Rejects a store that isn't empty, before a long download for it. Creates nothing. {@link #open}
   * checks again.
   *
   * @throws LogException.Conflict if it isn't empty
   */
  public static void checkEmpty(Endpoint endpoint) throws LogException {
    try (RevisionLog log = endpoint.openExisting()) {
      log.head().checkFresh();
    } catch (LogException.Unavailable e) {
      // The store doesn't exist yet, or open will report why it can't be reached.
    }
  }

  /** Replaces the default limit above which the report names a key. Call it before any row. */
  public void limitRequests(long bytesMax) {
    oversized = new OversizedKeys(bytesMax);
  }

  /** Adds a row. Ids must ascend. */
  public void add(LogRow row) throws LogException {
    given.row(row);
    oversized.add(row);
    if (hashing != null) {
      hashing.add(row);
    }
    batching.add(row);
  }

  /** Adds a meta row. Each pair of bucket and id may come once. */
  public void add(MetaRow row) throws LogException {
    given.meta(row);
    batching.add(row);
  }

  /**
   * Commits, reads everything again, and compares.
   *
   * @param compactRevision -1 if the history was never compacted
   * @throws LogException if nothing was written, or the outcome is unknown
   * @throws CommandException if everything was written, but the store can't be read or holds
   *     something else; the message says so
   */
  public RestoreReport finish(long revision, long compactRevision)
      throws LogException, CommandException {
    batching.flush();
    Head head = filling.finish(revision, compactRevision, Math.max(0, compactRevision));
    if (log != null) {
      // The comparison may need its connection.
      filling.close();
    }
    KvHash hash = log == null ? null : compare(log, head);
    return new RestoreReport(name, head, given.rows(), given.meta(), hash, oversized.names());
  }

  /** Compares, and returns the hash of the keys if it is wanted: both by one scan. */
  private @Nullable KvHash compare(RevisionLog written, Head head) throws CommandException {
    ContentChecksum found = new ContentChecksum();
    if (hashing == null) {
      scan(written, found);
      check(found.same(given), found);
      return null;
    }
    hashing.finish(head);
    scan(written, new Both(found, hashing));
    check(found.same(given) && hashing.hash().isPresent(), found);
    return hashing.hash().orElseThrow();
  }

  private void scan(RevisionLog written, LogScans.ScanVisitor visitor) throws CommandException {
    try {
      written.scan(Long.MAX_VALUE, visitor);
    } catch (LogException e) {
      throw new CommandException.Unverified(
          "everything was written into "
              + name
              + ", but could not be read again to compare it: "
              + e.getMessage()
              + ". Delete what is there, and start again",
          e);
    }
  }

  private void check(boolean same, ContentChecksum found) throws CommandException {
    if (!same) {
      throw new CommandException(
          name
              + " does not hold what was written into it: "
              + found
              + ", and should have "
              + given
              + ". Another process changed it meanwhile, or it is damaged: delete what is there, and"
              + " start again");
    }
  }

  /** Hands one scan to two visitors. */
  private record Both(LogScans.ScanVisitor first, LogScans.ScanVisitor second)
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

  /** Rolls back unless {@link #finish} committed. */
  @Override
  public void close() {
    filling.close();
    if (log != null) {
      log.close();
    }
  }
}
