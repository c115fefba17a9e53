package dev.rowan.store;

import com.google.protobuf.ByteString;
import dev.rowan.base.etcd.Replies;
import dev.rowan.base.memory.Account;
import dev.rowan.base.memory.HeapCost;
import dev.rowan.base.memory.Reservation;
import dev.rowan.dialects.BulkLoad;
import dev.rowan.dialects.DatabaseLog;
import dev.rowan.dialects.Head;
import dev.rowan.dialects.LogException;
import dev.rowan.dialects.LogRow;
import dev.rowan.dialects.MetaRow;
import dev.rowan.dialects.RowId;
import dev.rowan.proto.mvccpb.Event;
import dev.rowan.store.model.MirrorRows;
import dev.rowan.store.request.Caller;
import dev.rowan.store.request.Command;
import dev.rowan.store.request.Upstream;
import io.grpc.stub.StreamObserver;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/**
 * The parts of a {@link Store} that a mirror needs in addition to etcd's operations. This class is
 * thread-safe.
 */
public final class MirrorStore {
  /**
   * The timeout for bulk loading newer revisions from the source. It is effectively unlimited,
   * because the duration depends on the store's size.
   */
  private static final Duration EXTENSION_MAX = Duration.ofDays(1);

  /** The heap for the objects of a parsed event, in addition to its serialized size. */
  public static final long EVENT_BYTES = 130;

  private final StoreParts parts;

  private final DatabaseLog log;

  /**
   * @param store a store over a {@link DatabaseLog}; a quorum can't be a mirror
   */
  public MirrorStore(Store store) {
    parts = store.parts;
    log = (DatabaseLog) parts.log;
  }

  /**
   * Routes client commands and linearizable reads to the given upstream. Must be called before the
   * store starts.
   */
  public void follow(Upstream upstream) {
    parts.upstream = upstream;
  }

  /**
   * Returns the content of the {@link MirrorRows}, keyed by id. The map is empty if the store has
   * never been a mirror.
   */
  public Map<ByteString, ByteString> rows() {
    return parts.state.ownership().committed().all();
  }

  /**
   * Reads one of the {@link MirrorRows} from the database, without waiting for this instance to
   * catch up. This method blocks.
   */
  public @Nullable ByteString storedRow(ByteString id) throws LogException {
    return log.metaRows(parts.state.head(), MirrorRows.BUCKET).stream()
        .filter(row -> row.id().equals(id))
        .findAny()
        .map(MetaRow::blob)
        .orElse(null);
  }

  /**
   * Returns the only change of a revision, or null if the revision has several changes or is
   * missing from the log. This method blocks.
   */
  public @Nullable LogRow onlyChange(long revision) throws LogException {
    List<@Nullable LogRow> rows =
        log.rows(new long[] {RowId.of(revision, 0), RowId.of(revision, 1)});
    return rows.getLast() == null ? rows.getFirst() : null;
  }

  /**
   * Submits a client's command to the local sequencer. The command is rejected unless this store,
   * rather than its source, accepts writes.
   */
  public <R> void submitLocally(Command<R> command, Caller caller, StreamObserver<R> reply) {
    parts.sequencer.submit(command, caller, reply);
  }

  /** Returns whether the store can apply a revision with these events of the source. */
  public boolean canApply(List<Event> revision) {
    return revision.size() <= RowId.SUB_MAX + 1
        && heapBytes(revision) <= parts.host.memory().max(Account.BATCHES);
  }

  private static long heapBytes(List<Event> events) {
    long keyBytes = 0;
    long valueBytes = 0;
    for (Event event : events) {
      keyBytes += event.getKv().getKey().size();
      valueBytes += event.getKv().getValue().size();
    }
    return HeapCost.ofRevision(events.size(), keyBytes, valueBytes);
  }

  /** Submits the source's events, and makes the value cache leave room for them meanwhile. */
  public CompletableFuture<Set<Long>> append(Command.Copy command, Duration atMost) {
    Reservation memory = parts.host.memory().reservation(Account.BATCHES);
    memory.resize(heapBytes(command.events()));
    var outcome = new CompletableFuture<Set<Long>>();
    parts.sequencer.submitLocally(
        command,
        Caller.INTERNAL,
        Replies.of(outcome::complete, outcome::completeExceptionally),
        atMost);
    return outcome.whenComplete((_, _) -> memory.close());
  }

  /** Cancels the watchers whose next revision precedes a new copy's compact revision. */
  public void skipWatchesTo(long compactRevision) {
    parts.hub.skipTo(compactRevision);
  }

  /**
   * Records that a client has seen a revision that the mirror hasn't copied from its source yet.
   * New watches without a start revision then begin after that revision.
   */
  public void recordUncopiedRevision(long revision) {
    parts.hub.beginAfter(revision);
  }

  /** A callback that writes the source's newer revisions and then finishes the bulk load. */
  public interface Extension {
    void write(BulkLoad bulkLoad) throws LogException;
  }

  /**
   * Adds revisions in one transaction, and then catches up with the log. This method blocks.
   *
   * @param revision the revision that the store is expected to be at
   * @throws LogException.Conflict if the store is at a different revision, or no longer needs a new
   *     copy
   */
  public void extend(long revision, Extension extension) throws LogException, InterruptedException {
    Optional<LogException> failure =
        parts.sequencer.runMaintenance(() -> tryToExtend(revision, extension), EXTENSION_MAX);
    // The store catches up even after a failure, because the commit may have succeeded anyway.
    parts.sequencer.catchUp(EXTENSION_MAX);
    if (failure.isPresent()) {
      throw failure.get();
    }
  }

  /**
   * Returns a failure instead of throwing it, because an exception on the sequencer's thread would
   * stop the sequencer.
   */
  private Optional<LogException> tryToExtend(long revision, Extension extension) {
    Head base = parts.state.head();
    if (base.revision() != revision
        || !MirrorRows.needsRecopy(parts.state.ownership().committed().ownership())) {
      return Optional.of(new LogException.Conflict("the mirror has changed in the meantime"));
    }
    try (BulkLoad bulkLoad = log.beginBulkLoadAfter(base)) {
      extension.write(bulkLoad);
      return Optional.empty();
    } catch (LogException e) {
      return Optional.of(e);
    }
  }

  /**
   * Sets or removes the mirror marker, which makes older versions of Rowan reject the store. This
   * method blocks.
   */
  public void mark(boolean mirror) throws LogException, InterruptedException {
    var _ =
        parts.sequencer.runMaintenance(() -> {
          log.markMirror(mirror);
          return mirror;
        });
  }
}
