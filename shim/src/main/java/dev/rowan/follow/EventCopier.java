package dev.rowan.follow;

import dev.rowan.base.etcd.EtcdException;
import dev.rowan.proto.mvccpb.Event;
import dev.rowan.proto.rowanpb.Ownership;
import dev.rowan.store.model.FollowRows;
import dev.rowan.store.request.Command;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Appends the source's events to the store. Each instance over a shared database does this, and the
 * first one to append a revision wins. So no instance waits for another one that may be dead.
 * {@link #step} runs on the thread {@code rowan-follow-events}.
 */
final class EventCopier implements AutoCloseable {
  private final LocalCopy copy;
  private final Source source;
  private final Lag lag;
  private final Timing timing;
  private final Path folder;
  private volatile @Nullable SourceWatch watch;

  /** The ownership's takeovers when the watch began. */
  private long takeovers;

  /** Events that are taken from the watch, and not stored yet. */
  private List<Event> unstored = List.of();

  /** Whether the next watch asks for fragments, because the last one ended without them. */
  private boolean fragments;

  /** Watches in a row that were given up as silent. Each gets twice the time of the last. */
  private int silent;

  private volatile boolean busy = true;

  /**
   * Makes a copier.
   *
   * @param folder for events that wait
   * @param first the watch that ran during the first copy; null if this process didn't make that
   */
  EventCopier(
      LocalCopy copy,
      Source source,
      Lag lag,
      Timing timing,
      Path folder,
      @Nullable SourceWatch first) {
    this.copy = copy;
    this.source = source;
    this.lag = lag;
    this.timing = timing;
    this.folder = folder;
    this.watch = first;
  }

  /** Whether events have arrived that are not stored yet. Any thread. */
  boolean isBusy() {
    return busy;
  }

  Duration step() throws InterruptedException {
    Ownership ownership = copy.ownership();
    if (!FollowRows.follows(ownership) || takeovers != ownership.getTakeovers()) {
      close();
      unstored = List.of();
      takeovers = ownership.getTakeovers();
    }
    if (!FollowRows.follows(ownership)) {
      return timing.compare();
    }
    if (unstored.isEmpty()) {
      SourceWatch open = watch(ownership);
      if (open == null) {
        busy = false;
        return timing.retry();
      }
      unstored = take(open, ownership);
    }
    busy = !unstored.isEmpty();
    if (busy && !store(ownership)) {
      busy = false;
      return timing.retry();
    }
    unstored = List.of();
    return Duration.ZERO;
  }

  /** A new watch repeats the copy's newest revision, so that the store can compare it. */
  private @Nullable SourceWatch watch(Ownership ownership) {
    Member member = watch == null ? source.ready(ownership) : null;
    if (member != null) {
      watch = SourceWatch.open(member, copy.revision(), folder, fragments);
    }
    return watch;
  }

  private List<Event> take(SourceWatch open, Ownership ownership) throws InterruptedException {
    try {
      List<Event> events = open.take(timing.retry());
      if (!events.isEmpty()) {
        silent = 0;
      } else if (isSilent(open, ownership)) {
        silent = Math.min(silent + 1, Byte.SIZE);
        close();
      }
      return events;
    } catch (SourceWatch.Compacted e) {
      close();
      checkNotOvertaken(ownership, e.compactRevision);
      return List.of();
    } catch (StatusRuntimeException e) {
      close();
      fragments = e.getStatus().getCode() == Status.Code.RESOURCE_EXHAUSTED;
      throw e;
    }
  }

  /** Whether the watch is of a member that was given up, or doesn't deliver newer revisions. */
  private boolean isSilent(SourceWatch open, Ownership ownership) {
    Member inUse = source.ready(ownership);
    if (inUse == null) {
      return false;
    }
    long nanos = timing.answerMax().toNanos() << silent;
    return !inUse.url().equals(open.member.url())
        || (lag.revisions() > 0 && lag.time().toNanos() > nanos && open.silentNanos() > nanos);
  }

  /**
   * Fails unless the store has the compact revision, perhaps from another instance. A watch may
   * begin at that revision, but etcd before 3.5.16 has dropped its deletions.
   */
  private void checkNotOvertaken(Ownership ownership, long compactRevision)
      throws InterruptedException {
    if (copy.store.isShared()) {
      var _ = LocalCopy.await(copy.reach(ownership, compactRevision).exceptionally(_ -> null));
    }
    Ownership now = LocalCopy.await(copy.confirmed());
    if (now.getTakeovers() == takeovers && copy.revision() < compactRevision) {
      throw new SourceLost(
          "the source was compacted at revision %d, and the copy has only reached revision %d"
              .formatted(compactRevision, copy.revision()));
    }
  }

  /** Returns false if the events name unknown leases, and no member is there to fetch them. */
  private boolean store(Ownership ownership) throws InterruptedException {
    Map<Long, Long> granted = new HashMap<>();
    for (Set<Long> unknown = append(granted); !unknown.isEmpty(); unknown = append(granted)) {
      Member member = source.ready(ownership);
      if (member == null) {
        return false;
      }
      granted.putAll(member.leases(unknown));
    }
    return true;
  }

  /** Returns the leases that have to be fetched first. */
  private Set<Long> append(Map<Long, Long> granted) throws InterruptedException {
    try {
      return copy.run(new Command.Copy(takeovers, Map.copyOf(granted), unstored, Set.of(), -1));
    } catch (EtcdException e) {
      return switch (e.error()) {
        case OWNER_CHANGED -> Set.of();
        case CORRUPT ->
            throw new SourceLost("the source's events don't continue the copy; see the line above");
        case REFUSED, INTERNAL ->
            throw new SourceLost("the store cannot hold the source's next revision");
        default -> throw e;
      };
    }
  }

  /** Ends the watch. The next step begins another one. */
  @Override
  public void close() {
    SourceWatch open = watch;
    watch = null;
    if (open != null) {
      open.close();
    }
  }
}
