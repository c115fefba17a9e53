package dev.rowan.store.compaction;

import dev.rowan.base.etcd.EtcdError;
import dev.rowan.base.etcd.EtcdException;
import dev.rowan.base.etcd.Replies;
import dev.rowan.proto.etcdserverpb.CompactionRequest;
import dev.rowan.proto.etcdserverpb.CompactionResponse;
import dev.rowan.store.model.Retention;
import dev.rowan.store.request.Command;
import io.grpc.stub.StreamObserver;
import java.time.Duration;
import java.util.Optional;
import java.util.function.BooleanSupplier;
import java.util.function.LongSupplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Compacts the store on a schedule (CFG-3). If several instances share a database, only the leader
 * compacts. The others track the schedule too, in case they become the leader. A compaction counts
 * as done if another instance has already performed it. The timer thread calls {@link #step}, and
 * any thread may deliver a compaction's response.
 */
public final class AutoCompaction {
  private static final Logger log = LoggerFactory.getLogger(AutoCompaction.class);

  private final Schedule schedule;
  private final LongSupplier revision;
  private final LongSupplier nanoTime;
  private final BooleanSupplier leads;
  private final Compactor compactor;
  private boolean compacting;

  /** Performs a compaction, and responds in the same way as the KV service. */
  @FunctionalInterface
  public interface Compactor {
    void compact(Command.Compact command, StreamObserver<CompactionResponse> reply);
  }

  private AutoCompaction(
      Schedule schedule,
      LongSupplier revision,
      LongSupplier nanoTime,
      BooleanSupplier leads,
      Compactor compactor) {
    this.leads = leads;
    this.schedule = schedule;
    this.revision = revision;
    this.nanoTime = nanoTime;
    this.compactor = compactor;
  }

  /**
   * Starts a schedule. The caller must then call {@link #step} once per {@link #period}.
   *
   * @param revision supplies the store's current revision
   * @param nanoTime a monotonic clock
   * @param leads whether this instance is the one that compacts
   * @return empty if all revisions are retained
   */
  public static Optional<AutoCompaction> of(
      Retention retention,
      LongSupplier revision,
      LongSupplier nanoTime,
      BooleanSupplier leads,
      Compactor compactor) {
    return switch (retention) {
      case Retention.Everything() -> Optional.empty();
      case Retention.Period(Duration period) -> {
        var schedule = new PeriodicSchedule(period, revision.getAsLong(), nanoTime.getAsLong());
        yield Optional.of(new AutoCompaction(schedule, revision, nanoTime, leads, compactor));
      }
      case Retention.Revisions(long kept) ->
          Optional.of(
              new AutoCompaction(new RevisionSchedule(kept), revision, nanoTime, leads, compactor));
    };
  }

  /** Returns the interval between steps. */
  public Duration period() {
    return schedule.step();
  }

  /** Starts a compaction if one is due and none is in progress. */
  public void step() {
    long now = nanoTime.getAsLong();
    long due;
    synchronized (this) {
      due = schedule.dueRevision(revision.getAsLong(), now);
      if (due == Schedule.NONE || compacting || !leads.getAsBoolean()) {
        return;
      }
      compacting = true;
    }
    log.atInfo().addKeyValue("revision", due).log("starting auto-compaction");
    CompactionRequest request = CompactionRequest.newBuilder().setRevision(due).build();
    compactor.compact(
        new Command.Compact(request),
        Replies.of(_ -> finish(due, now), error -> failed(error, due, now)));
  }

  private void failed(Throwable t, long revision, long beganNanos) {
    if (t instanceof EtcdException rejection && rejection.error() == EtcdError.COMPACTED) {
      finish(revision, beganNanos);
      return;
    }
    synchronized (this) {
      compacting = false;
    }
    log.atWarn()
        .addKeyValue("revision", revision)
        .addKeyValue("error", t.getMessage())
        .log("auto-compaction failed; retrying at the next step");
  }

  private void finish(long revision, long beganNanos) {
    synchronized (this) {
      compacting = false;
      schedule.compacted(revision, beganNanos);
    }
    log.atInfo()
        .addKeyValue("revision", revision)
        .addKeyValue("millis", (nanoTime.getAsLong() - beganNanos) / 1_000_000)
        .log("auto-compaction finished");
  }
}
