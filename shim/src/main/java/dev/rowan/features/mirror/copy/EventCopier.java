package dev.rowan.features.mirror.copy;

import dev.rowan.base.etcd.EtcdException;
import dev.rowan.features.mirror.source.BlockingCalls;
import dev.rowan.features.mirror.source.Source;
import dev.rowan.features.mirror.source.SourceClient;
import dev.rowan.features.mirror.source.SourceLostException;
import dev.rowan.features.mirror.source.SourceWatch;
import dev.rowan.proto.mvccpb.Event;
import dev.rowan.proto.rowanpb.Ownership;
import dev.rowan.store.model.MirrorRows;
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
 * Appends the source's events to the store. With a shared database, all instances race to append
 * each revision, so that the failure of one instance doesn't delay the others. {@link #step} runs
 * on the thread {@code rowan-follow-events}.
 */
public final class EventCopier implements AutoCloseable {
  private static final Logger log = LoggerFactory.getLogger(EventCopier.class);

  /**
   * How long a watch may stay idle on a healthy connection, as a multiple of the response timeout.
   * The limit is high because etcd sends nothing while it prepares the events of a large deletion.
   */
  private static final int STALL_TIMEOUTS_MAX = 10;

  /**
   * The number of events that can be stored within one request timeout, even on an overloaded
   * machine. The timeout for a larger append is extended in proportion.
   */
  private static final int EVENTS_PER_TIMEOUT = 5_000;

  private final LocalCopy copy;
  private final Source source;
  private final Lag lag;
  private final MirrorTiming timing;
  private final Path directory;
  private final Recopy recopy;
  private final TransferDelay delay;
  private volatile @Nullable SourceWatch watch;

  /**
   * The source member that was in use when the watch started, or null if unknown. The watch itself
   * has a separate connection.
   */
  private @Nullable SourceClient watchedWith;

  /** The number of takeovers that had taken place when the watch started. */
  private long takeovers;

  /** The events that have been received from the watch but not yet stored. */
  private List<Event> pendingEvents = List.of();

  /**
   * Whether the next watch requests fragmented responses, because the last watch failed on a
   * response that was too large.
   */
  private boolean fragments;

  /** The revision that the last watch failed on because it was too large, or 0. */
  private long oversizedRevision;

  /**
   * The number of consecutive watches that were abandoned as stalled. Each one doubles the time
   * after which the next watch is considered stalled.
   */
  private int stalledWatches;

  /** The time at which the watch was last seen to make progress. */
  private long progressNanos;

  private volatile boolean busy = true;

  /**
   * Creates a copier.
   *
   * @param first the watch that was opened during the initial copy, or null if this process didn't
   *     perform that copy
   */
  public EventCopier(
      LocalCopy copy,
      Source source,
      Lag lag,
      MirrorTiming timing,
      Recopy recopy,
      @Nullable SourceWatch first) {
    this.copy = copy;
    this.source = source;
    this.lag = lag;
    this.timing = timing;
    this.recopy = recopy;
    this.delay = new TransferDelay(lag, timing);
    this.directory = recopy.directory();
    this.watch = first;
  }

  /**
   * Returns whether any received events have not been stored yet. May be called from any thread.
   */
  public boolean isBusy() {
    return busy;
  }

  public Duration step() throws InterruptedException {
    Ownership ownership = copy.ownership();
    boolean copies = MirrorRows.follows(ownership) && !ownership.getSourceAuthenticates();
    if (!copies || takeovers != ownership.getTakeovers()) {
      close();
      pendingEvents = List.of();
      takeovers = ownership.getTakeovers();
    }
    if (!copies) {
      busy = false;
      return timing.compare();
    }
    if (watch == null && copy.revision() < ownership.getOvertakenAt()) {
      busy = false;
      pendingEvents = List.of();
      watchedWith = null;
      watch = recopy.attempt(ownership);
      return watch == null ? timing.retry() : Duration.ZERO;
    }
    if (pendingEvents.isEmpty()) {
      SourceWatch open = watch(ownership);
      if (open == null) {
        busy = false;
        return timing.retry();
      }
      pendingEvents = take(open, ownership);
    }
    busy = !pendingEvents.isEmpty();
    bypassIfDelayed();
    if (busy && !store(ownership)) {
      busy = false;
      return timing.retry();
    }
    if (busy) {
      copy.divergence.clear();
    }
    pendingEvents = List.of();
    return Duration.ZERO;
  }

  /**
   * Returns the current watch, opening one if necessary. A new watch starts at the mirror's latest
   * revision, so that the store can check the source's events for that revision against its own,
   * unless there are too many.
   */
  private @Nullable SourceWatch watch(Ownership ownership) {
    SourceClient member = watch == null ? source.ready(ownership) : null;
    if (member != null) {
      SourceClient own = source.openSecondConnection(member, ownership);
      long latest = copy.revision();
      long first = latest == oversizedRevision ? latest + 1 : latest;
      oversizedRevision = 0;
      watch = SourceWatch.open(own, first, directory, fragments);
      watch.takeOwnershipOfConnection();
      watchedWith = member;
      delay.reset();
    }
    return watch;
  }

  private List<Event> take(SourceWatch open, Ownership ownership) throws InterruptedException {
    try {
      boolean waits = open.isDrained();
      long startNanos = timing.clock().nanoTime();
      List<Event> events = open.take(timing.retry(), copy.mirrorStore::canApply);
      boolean progressed = open.hasProgressed();
      if (progressed) {
        progressNanos = timing.clock().nanoTime();
      }
      delay.add(waits ? timing.clock().since(startNanos) : Duration.ZERO, progressed);
      if (!events.isEmpty()) {
        stalledWatches = 0;
      } else if (isStalled(open, ownership)) {
        stalledWatches = Math.min(stalledWatches + 1, Byte.SIZE);
        close();
        if (watchedWith != null && watchedWith == source.chosen()) {
          log.atWarn()
              .addKeyValue("url", watchedWith)
              .log("a member of the source responds, but delivers no events");
          source.transferFailed(watchedWith, ownership);
        }
      }
      return events;
    } catch (SourceWatch.Compacted e) {
      // Restarting the watch at the compact revision isn't safe, because etcd before 3.5.16 omits
      // that revision's deletions.
      requestRecopy(e.compactRevision, "the source was compacted past the copy");
      return List.of();
    } catch (SourceWatch.TooLarge e) {
      oversizedRevision = e.revision;
      fragments = false;
      requestRecopy(e.revision, "a revision of the source is too large to apply");
      return List.of();
    } catch (StatusRuntimeException e) {
      close();
      fragments = e.getStatus().getCode() == Status.Code.RESOURCE_EXHAUSTED;
      throw e;
    }
  }

  /**
   * Returns whether the watch delivers nothing although the source has newer revisions. A watch
   * that makes progress is kept even if the mirror has moved to another member, because the source
   * could compact events before a new watch reads them.
   */
  private boolean isStalled(SourceWatch open, Ownership ownership) {
    SourceClient inUse = source.ready(ownership);
    if (inUse == null) {
      return false;
    }
    if (watchedWith == null && inUse.url().equals(open.member.url())) {
      watchedWith = inUse;
    }
    return hasLaggedWithoutProgress(timing.poll())
        && (inUse != watchedWith
            || open.isConnectionLost()
            || hasLaggedWithoutProgress(timing.answerMax().multipliedBy(STALL_TIMEOUTS_MAX)));
  }

  private boolean hasLaggedWithoutProgress(Duration time) {
    long limit = time.toNanos() << stalledWatches;
    return lag.revisions() > 0
        && lag.time().toNanos() > limit
        && timing.clock().since(progressNanos).toNanos() > limit;
  }

  private void bypassIfDelayed() throws InterruptedException {
    Ownership now = copy.ownership();
    if (MirrorRows.isBypassed(now)) {
      delay.reset();
    } else if (delay.isTooLong() && copy.bypass(now, next -> next.setDelayed(true))) {
      log.atWarn()
          .addKeyValue("revision", copy.revision())
          .log(
              "the source's events are slow to arrive, so requests bypass the mirror until it has"
                  + " stored them");
    }
  }

  /**
   * Closes the watch, and records that the mirror needs a snapshot to reach a revision, so that
   * reads are forwarded to the source. Nothing is recorded if the mirror already has that revision,
   * or another instance copies it in the meantime.
   */
  private void requestRecopy(long requiredRevision, String cause) throws InterruptedException {
    close();
    for (long seen = 0;
        copy.store.isShared() && copy.revision() < requiredRevision && seen < copy.revision(); ) {
      seen = copy.revision();
      TimeUnit.NANOSECONDS.sleep(timing.poll().toNanos());
    }
    Ownership now = BlockingCalls.await(copy.currentOwnership());
    if (now.getTakeovers() == takeovers
        && copy.revision() < requiredRevision
        && now.getOvertakenAt() < requiredRevision
        && copy.bypass(now, next -> next.setOvertakenAt(requiredRevision))) {
      log.atWarn()
          .addKeyValue("requiredRevision", requiredRevision)
          .addKeyValue("revision", copy.revision())
          .log(cause + ", so reads are forwarded to the source until it has been copied again");
    }
  }

  /**
   * Stores the pending events. Returns false if they refer to unknown leases, and no member of the
   * source is available to fetch the leases from.
   */
  private boolean store(Ownership ownership) throws InterruptedException {
    Map<Long, Long> granted = new HashMap<>();
    for (Set<Long> unknown = append(granted); !unknown.isEmpty(); unknown = append(granted)) {
      SourceClient member = source.ready(ownership);
      if (member == null) {
        return false;
      }
      granted.putAll(member.leases(unknown));
    }
    return true;
  }

  /**
   * Tries to append the pending events, and returns the IDs of any unknown leases that must be
   * fetched first.
   */
  private Set<Long> append(Map<Long, Long> granted) throws InterruptedException {
    try {
      var command = new Command.Copy(takeovers, Map.copyOf(granted), pendingEvents, Set.of(), -1);
      // The timeout grows with the batch size. A command that times out is still applied, so a
      // retry would only fill the queue.
      Duration atMost =
          timing.requestMax().multipliedBy(1 + pendingEvents.size() / EVENTS_PER_TIMEOUT);
      return BlockingCalls.await(copy.mirrorStore.append(command, atMost));
    } catch (EtcdException e) {
      return switch (e.error()) {
        case OWNER_CHANGED -> Set.of();
        case CORRUPT ->
            throw SourceLostException.diverged(
                "the source's events are inconsistent with the mirror; see the previous "
                    + "log line");
        case REFUSED -> {
          long last = SourceWatch.revision(pendingEvents.getLast());
          requestRecopy(last, "the database refuses a revision of the source");
          yield Set.of();
        }
        case INTERNAL ->
            throw new SourceLostException("the store cannot accept the source's next revision");
        default -> throw e;
      };
    }
  }

  /** Closes the current watch. The next step opens a new one. */
  @Override
  public void close() {
    SourceWatch open = watch;
    watch = null;
    if (open != null) {
      open.close();
    }
  }
}
