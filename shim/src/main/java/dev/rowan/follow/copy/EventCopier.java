package dev.rowan.follow.copy;

import dev.rowan.base.etcd.EtcdException;
import dev.rowan.follow.source.Calls;
import dev.rowan.follow.source.Member;
import dev.rowan.follow.source.Source;
import dev.rowan.follow.source.SourceLost;
import dev.rowan.follow.source.SourceWatch;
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
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Appends the source's events to the store. Each instance over a shared database does this, and the
 * first one to append a revision wins. So no instance waits for another one that may be dead.
 * {@link #step} runs on the thread {@code rowan-follow-events}.
 */
public final class EventCopier implements AutoCloseable {
  private static final Logger log = LoggerFactory.getLogger(EventCopier.class);

  /**
   * While its connection answers other calls, a watch may be silent for this many times of an
   * answer. etcd sends nothing while it prepares the events of a large deletion.
   */
  private static final int SILENT_ANSWERS_MAX = 10;

  /** So many events get the time of one request. Even a starved machine stores them sooner. */
  private static final int EVENTS_PER_TIMEOUT = 5_000;

  private final LocalCopy copy;
  private final Source source;
  private final Lag lag;
  private final Timing timing;
  private final Path folder;
  private final Recopy recopy;
  private volatile @Nullable SourceWatch watch;

  /** The member that was in use when the watch began, on another connection; null if unknown. */
  private @Nullable Member watchedWith;

  /** The ownership's takeovers when the watch began. */
  private long takeovers;

  /** Events that are taken from the watch, and not stored yet. */
  private List<Event> unstored = List.of();

  /** Whether the next watch asks for fragments, because the last one ended without them. */
  private boolean fragments;

  /** Watches in a row that were given up as silent. Each gets twice the time of the last. */
  private int silent;

  /** When the watch was last seen to make progress. */
  private long progressNanos;

  private volatile boolean busy = true;

  /**
   * Makes a copier.
   *
   * @param first the watch that ran during the first copy; null if this process didn't make that
   */
  public EventCopier(
      LocalCopy copy,
      Source source,
      Lag lag,
      Timing timing,
      Recopy recopy,
      @Nullable SourceWatch first) {
    this.copy = copy;
    this.source = source;
    this.lag = lag;
    this.timing = timing;
    this.recopy = recopy;
    this.folder = recopy.directory();
    this.watch = first;
  }

  /** Whether events have arrived that are not stored yet. Any thread. */
  public boolean isBusy() {
    return busy;
  }

  public Duration step() throws InterruptedException {
    Ownership ownership = copy.ownership();
    boolean copies = FollowRows.follows(ownership) && !ownership.getSourceAuthenticates();
    if (!copies || takeovers != ownership.getTakeovers()) {
      close();
      unstored = List.of();
      takeovers = ownership.getTakeovers();
    }
    if (!copies) {
      busy = false;
      return timing.compare();
    }
    if (watch == null && copy.revision() < ownership.getOvertakenAt()) {
      busy = false;
      unstored = List.of();
      watchedWith = null;
      watch = recopy.attempt(ownership);
      return watch == null ? timing.retry() : Duration.ZERO;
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
    if (busy) {
      copy.divergence.clear();
    }
    unstored = List.of();
    return Duration.ZERO;
  }

  /** A new watch repeats the copy's newest revision, so that the store can compare it. */
  private @Nullable SourceWatch watch(Ownership ownership) {
    Member member = watch == null ? source.ready(ownership) : null;
    if (member != null) {
      Member own = source.connectAgain(member, ownership);
      watch = SourceWatch.open(own, copy.revision(), folder, fragments);
      watch.ownConnection();
      watchedWith = member;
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
      noteOvertaken(e.compactRevision);
      return List.of();
    } catch (StatusRuntimeException e) {
      close();
      fragments = e.getStatus().getCode() == Status.Code.RESOURCE_EXHAUSTED;
      throw e;
    }
  }

  /**
   * Whether the watch delivers nothing although the source has newer revisions. A new watch races
   * the next compaction, so one that still delivers is kept, even if its member was given up.
   */
  private boolean isSilent(SourceWatch open, Ownership ownership) {
    if (open.hasProgressed()) {
      progressNanos = timing.clock().nanoTime();
    }
    Member inUse = source.ready(ownership);
    if (inUse == null) {
      return false;
    }
    if (watchedWith == null && inUse.url().equals(open.member.url())) {
      watchedWith = inUse;
    }
    return hasLaggedSilently(timing.poll())
        && (inUse != watchedWith
            || open.isConnectionLost()
            || hasLaggedSilently(timing.answerMax().multipliedBy(SILENT_ANSWERS_MAX)));
  }

  private boolean hasLaggedSilently(Duration time) {
    long limit = time.toNanos() << silent;
    return lag.revisions() > 0
        && lag.time().toNanos() > limit
        && timing.clock().since(progressNanos).toNanos() > limit;
  }

  /**
   * Lets the source serve the clients, unless the store gets the compact revision from another
   * instance. A watch may begin at that revision, but etcd before 3.5.16 has dropped its deletions.
   */
  private void noteOvertaken(long compactRevision) throws InterruptedException {
    for (long seen = 0;
        copy.store.isShared() && copy.revision() < compactRevision && seen < copy.revision(); ) {
      seen = copy.revision();
      TimeUnit.NANOSECONDS.sleep(timing.poll().toNanos());
    }
    Ownership now = Calls.await(copy.confirmed());
    if (now.getTakeovers() == takeovers
        && copy.revision() < compactRevision
        && now.getOvertakenAt() < compactRevision
        && copy.update(now, next -> next.setOvertakenAt(compactRevision).setIncomplete(true))) {
      log.atWarn()
          .addKeyValue("compactRevision", compactRevision)
          .addKeyValue("revision", copy.revision())
          .log(
              "the source was compacted past the copy, and serves the reads until it is copied again");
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
      var command = new Command.Copy(takeovers, Map.copyOf(granted), unstored, Set.of(), -1);
      // A command that times out is still applied, so its repetitions would only fill the queue.
      Duration atMost = timing.requestMax().multipliedBy(1 + unstored.size() / EVENTS_PER_TIMEOUT);
      return Calls.await(copy.store.replica().submit(command, atMost));
    } catch (EtcdException e) {
      return switch (e.error()) {
        case OWNER_CHANGED -> Set.of();
        case CORRUPT ->
            throw SourceLost.diverged(
                "the source's events don't continue the copy; see the line above");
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
