package dev.rowan.store;

import com.google.protobuf.ByteString;
import dev.rowan.base.etcd.Replies;
import dev.rowan.dialects.Filling;
import dev.rowan.dialects.Head;
import dev.rowan.dialects.LogException;
import dev.rowan.dialects.LogRow;
import dev.rowan.dialects.RowId;
import dev.rowan.proto.rowanpb.Ownership;
import dev.rowan.store.model.FollowRows;
import dev.rowan.store.request.Caller;
import dev.rowan.store.request.Command;
import dev.rowan.store.request.Upstream;
import io.grpc.stub.StreamObserver;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/** The parts of a {@link Store} that a follower needs besides etcd's operations. Any thread. */
public final class Replica {
  /** In effect no limit: the time depends on the store's size. */
  private static final Duration EXTENSION_MAX = Duration.ofDays(1);

  private final StoreParts parts;

  Replica(StoreParts parts) {
    this.parts = parts;
  }

  /** Passes clients' commands and linearizable reads to an upstream. Called before the start. */
  public void follow(Upstream upstream) {
    parts.upstream = upstream;
  }

  /** The ownership as far as this instance has read the log. It may be newer than the view. */
  public Ownership ownership() {
    return parts.state.ownership().committed().ownership();
  }

  /** The content of the {@link FollowRows} by their ids. Empty if the store never followed. */
  public Map<ByteString, ByteString> rows() {
    return parts.state.ownership().committed().all();
  }

  /** Reads a revision's change; null if it has several, or the log lacks it. Blocks. */
  public @Nullable LogRow onlyChange(long revision) throws LogException {
    List<@Nullable LogRow> rows =
        parts.log.rows(new long[] {RowId.of(revision, 0), RowId.of(revision, 1)});
    return rows.getLast() == null ? rows.getFirst() : null;
  }

  /** Orders a client's command in this store. Unless it is the owner, it rejects the command. */
  public <R> void submitHere(Command<R> command, Caller caller, StreamObserver<R> reply) {
    parts.sequencer.submit(command, caller, reply);
  }

  /** Orders a command of the server itself, with its own time limit. */
  public <R> CompletableFuture<R> submit(Command<R> command, Duration atMost) {
    var outcome = new CompletableFuture<R>();
    parts.sequencer.submitHere(
        command,
        Caller.INTERNAL,
        Replies.of(outcome::complete, outcome::completeExceptionally),
        atMost);
    return outcome;
  }

  /** Cancels the watchers that need revisions which the source has compacted. */
  public void skipWatchesTo(long compactRevision) {
    parts.hub.skipTo(compactRevision);
  }

  /** Notes that a client has seen a revision which the store will only get later. */
  public void noteUncopied(long revision) {
    parts.hub.beginAfter(revision);
  }

  /** Writes the later revisions of the source, and finishes the filling. */
  public interface Extension {
    void write(Filling filling) throws LogException;
  }

  /**
   * Adds revisions in one transaction, and reads the log again. Blocks.
   *
   * @param revision that the store must be at
   * @throws LogException.Conflict if the store has another revision, or is no longer overtaken
   */
  public void extend(long revision, Extension extension) throws LogException, InterruptedException {
    Optional<LogException> failure =
        parts.sequencer.runUpkeep(() -> tryToExtend(revision, extension), EXTENSION_MAX);
    // The commit may have happened despite a failure.
    parts.sequencer.catchUp(EXTENSION_MAX);
    if (failure.isPresent()) {
      throw failure.get();
    }
  }

  /** Returns the failure, which would stop the sequencer if it were thrown there. */
  private Optional<LogException> tryToExtend(long revision, Extension extension) {
    Head base = parts.state.head();
    if (base.revision() != revision || !FollowRows.isOvertaken(ownership())) {
      return Optional.of(new LogException.Conflict("the copy has changed meanwhile"));
    }
    try (Filling filling = parts.log.fillAfter(base)) {
      extension.write(filling);
      return Optional.empty();
    } catch (LogException e) {
      return Optional.of(e);
    }
  }

  /** Sets or removes the mark by which older versions reject the store. Blocks. */
  public void mark(boolean follower) throws LogException, InterruptedException {
    var _ =
        parts.sequencer.runUpkeep(() -> {
          parts.log.markFollower(follower);
          return follower;
        });
  }
}
