package dev.rowan.backup.continuous;

import dev.rowan.backup.archive.Archive;
import dev.rowan.backup.archive.ArchiveException;
import dev.rowan.backup.archive.ArchiveNotes;
import dev.rowan.backup.archive.Generation;
import dev.rowan.backup.archive.Point;
import dev.rowan.backup.archive.Segments;
import dev.rowan.dialects.Head;
import dev.rowan.dialects.LogException;
import dev.rowan.dialects.LogRow;
import dev.rowan.dialects.RevisionLog;
import dev.rowan.proto.rowanpb.Claim;
import dev.rowan.proto.rowanpb.Ready;
import dev.rowan.store.Store;
import dev.rowan.store.apply.Command;
import java.io.IOException;
import java.security.SecureRandom;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * Decides whether this store may write to the archive, and notices a later writer. It fences the
 * archive, not the stores: a refused store keeps serving. Any thread; blocks.
 *
 * <pre>
 * the archive                                   this store
 * has no finished snapshot                      claims
 * is as this store's restore found it           claims
 * has another cluster id                        is foreign or empty, and refused
 * has writes that this store lacks              is stale, and refused for good
 * was claimed by a copy of this SQLite file     is refused until its next start
 * otherwise                                     claims
 * </pre>
 */
final class Fence {
  /** The archive's newest rows that are compared with the store's. */
  private static final int COMPARED_ROWS = 4;

  private static final String ADVICE =
      ". Restore the archive into an empty store, or give this store another --backup-url";

  private final Store store;
  private final RevisionLog log;
  private final Archive archive;
  private final long writer = new SecureRandom().nextLong();

  /** The head before the first client could write. */
  private final Head opened;

  private volatile boolean superseded;

  /** Of the last attempt to claim. Used by the one thread that claims. */
  private long number;

  Fence(Store store, Archive archive) {
    this.store = store;
    this.log = store.log();
    this.archive = archive;
    this.opened = store.state().head();
  }

  /**
   * A generation that this process may write.
   *
   * @param newest the archive's newest point before it; null for none
   */
  record Claimed(String generation, @Nullable Point newest) {}

  /**
   * Claims the next generation.
   *
   * @throws ArchiveException if this store must not write to the archive
   */
  Claimed claim() throws IOException, LogException {
    List<Long> claims = archive.claims();
    List<Generation> generations = archive.generations();
    Point newest = archive.newest(generations);
    long claimed = claims.isEmpty() ? 0 : claims.getLast();
    // Segments without a snapshot are left when somebody empties the bucket under a writer.
    Ready restorable =
        generations.reversed().stream()
            .map(Generation::ready)
            .filter(Objects::nonNull)
            .findFirst()
            .orElse(null);
    if (newest != null
        && (restorable != null || archive.claim(newest.generation().number()) != null)) {
      checkSuccession(newest, restorable, claimed);
    }
    if (restorable != null
        && !restorable.getKey().isEmpty()
        && archive.keys().current().isEmpty()) {
      throw new ArchiveException(
          archive
              + " is encrypted: set --backup-key-file, or give this store another --backup-url");
    }
    long stored = generations.isEmpty() ? 0 : generations.getLast().number();
    // This process uses no name twice, even if somebody empties the bucket.
    number = Math.max(number, Math.max(claimed, stored)) + 1;
    String generation = Generation.name(number, writer);
    Claim claim =
        Claim.newBuilder().setGeneration(generation).setClusterId(opened.clusterId()).build();
    if (!archive.put(claim)) {
      throw new IOException("another process claimed generation " + number + " at the same time");
    }
    return new Claimed(generation, newest);
  }

  private void checkSuccession(Point newest, @Nullable Ready restorable, long claimed)
      throws IOException, LogException {
    if (superseded && !log.shared()) {
      throw new ArchiveException(
          "another process has taken over " + archive + ". If it has stopped, restart this one");
    }
    // Read after the archive, a linearizable head has every write that was archived.
    Head head = log.head();
    ArchiveNotes notes = ArchiveNotes.read(log);
    Claim claim = archive.claim(claimed);
    long archived = restorable == null ? 0 : restorable.getHead().getClusterId();
    long owner = claim == null ? archived : claim.getClusterId();
    boolean own = owner == head.clusterId();
    if (newest.name().equals(notes.restoredPoint()) && (own || claimed == notes.restoredClaim())) {
      return;
    }
    if (!own) {
      throw new ArchiveException(
          "%s holds another store, with cluster id %x; this one has %x%s%s"
              .formatted(
                  archive,
                  owner,
                  head.clusterId(),
                  notes.restoredPoint().isEmpty()
                      ? ""
                      : ", and lacks what was archived after its restore",
                  ADVICE));
    }
    boolean ofParent = archived != 0 && archived != head.clusterId();
    if (!ofParent && newest.generation().writer() != writer) {
      checkNotStale(newest, log.shared() ? head : opened, notes);
    }
  }

  private void checkNotStale(Point newest, Head head, ArchiveNotes notes)
      throws IOException, LogException {
    if (!notes.staleFor().equals(archive.toString())) {
      if (head.revision() >= newest.revision() && continues(newest, head)) {
        return;
      }
      Calls.run(store, new Command.PutMeta(ArchiveNotes.staleFor(archive)));
    }
    throw new ArchiveException(
        "%s has writes that this store lacks, up to %s%s".formatted(archive, newest, ADVICE));
  }

  /**
   * Looks for signs that the store was an old copy and has passed the archive's revision since.
   * Pruning and damage remove such signs, and must not stop backups.
   */
  private boolean continues(Point newest, Head head) throws IOException, LogException {
    Ready ready = newest.generation().ready();
    if (ready == null) {
      return true;
    }
    Head archived = Segments.decode(ready.getHead());
    Deque<LogRow> rows = new ArrayDeque<>();
    try {
      List<Point> points = archive.points(newest.generation());
      Point withRows =
          points.stream()
              .filter(each -> each.revision() == newest.revision())
              .findFirst()
              .orElse(newest);
      if (withRows.number() > 0) {
        archived = Segments.read(archive, withRows, row -> keepLast(row, rows)).after();
      }
      if (withRows.number() != newest.number()) {
        archived = Segments.read(archive, newest, _ -> {}).after();
      }
    } catch (ArchiveException e) {
      return true;
    }
    return head.position() >= archived.position() && hasOrPruned(rows) && follows(archived);
  }

  private static void keepLast(LogRow row, Deque<LogRow> rows) {
    if (rows.size() == COMPARED_ROWS) {
      rows.removeFirst();
    }
    rows.addLast(row);
  }

  private boolean hasOrPruned(Deque<LogRow> rows) throws LogException {
    for (LogRow archived : rows) {
      LogRow own = log.rows(new long[] {archived.id()}).getFirst();
      if (own != null && !own.equals(archived)) {
        return false;
      }
    }
    return true;
  }

  /** A database server remembers the tokens of recent batches. */
  private boolean follows(Head archived) throws LogException {
    try {
      var _ = log.changesSince(archived, 1);
      return true;
    } catch (LogException.Pruned e) {
      return true;
    } catch (LogException.Corrupt e) {
      return false;
    }
  }

  /**
   * Checks that a generation of this process is still there, and that no other process has a later
   * one.
   *
   * @throws ArchiveException if nothing more may be written to it
   */
  void check(String generation) throws IOException {
    List<Long> claims = archive.claims();
    Claim newest = claims.isEmpty() ? null : archive.claim(claims.getLast());
    if (newest != null
        && Generation.writer(newest.getGeneration()) != writer
        && claims.getLast() >= Generation.number(generation)) {
      superseded = true;
      throw new ArchiveException(
          "another process has begun generation " + newest.getGeneration() + " in " + archive);
    }
    if (!claims.contains(Generation.number(generation))) {
      throw new ArchiveException("generation " + generation + " was deleted from " + archive);
    }
  }
}
