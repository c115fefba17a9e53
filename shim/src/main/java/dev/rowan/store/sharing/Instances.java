package dev.rowan.store.sharing;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import dev.rowan.dialects.InstanceRow;
import dev.rowan.dialects.LogException;
import dev.rowan.dialects.SharedLog;
import dev.rowan.store.log.LogHealth;
import dev.rowan.store.model.HeartbeatRequest;
import java.security.SecureRandom;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The live instances that share a log, as of the last query of the database. This class is
 * thread-safe.
 *
 * <p>The instance that joined first is the leader. It performs the tasks that only one instance
 * needs to run: revoking expired leases, pruning and automatic compaction. For a few seconds after
 * an instance dies or is paused, there may be two leaders or none. These tasks must therefore be
 * safe to run on two instances. If the leader doesn't revoke or prune, the other instances do so
 * after a delay.
 */
public final class Instances {
  /**
   * The interval between an instance's heartbeats. Each heartbeat also fetches the list of live
   * instances.
   */
  public static final Duration ANNOUNCE_PERIOD = Duration.ofSeconds(3);

  private static final Logger log = LoggerFactory.getLogger(Instances.class);

  /**
   * The upper bits of every instance id. Versions with entirely random ids neither register
   * themselves nor read renewal notices, so they must not share the database.
   */
  private static final long ID_PREFIX = 0x526f77L;

  private static final int ID_RANDOM_BITS = 40;

  private final @Nullable SharedLog revisionLog;
  private final long id =
      ID_PREFIX << ID_RANDOM_BITS | new SecureRandom().nextLong(1L << ID_RANDOM_BITS);
  private final long memberId;
  private final String name;
  private final Supplier<List<String>> clientUrls;
  private volatile List<InstanceRow> liveInstances;

  /** The sequence number of the last heartbeat that was started. Written under the lock. */
  private volatile long lastStartedHeartbeat;

  /** The sequence number of the last heartbeat that succeeded or failed. */
  @GuardedBy("this")
  private long lastCompletedHeartbeat;

  /** The error of the last completed heartbeat, or null if it succeeded. */
  @GuardedBy("this")
  private @Nullable LogException failure;

  /** Receives the outcome of each heartbeat, once the store has been loaded. */
  private volatile @Nullable LogHealth health;

  private final AtomicBoolean stepDownRequested = new AtomicBoolean();

  /** Whether this instance has left the cluster. */
  @GuardedBy("this")
  private boolean left;

  private Instances(
      @Nullable SharedLog revisionLog,
      long memberId,
      String name,
      Supplier<List<String>> clientUrls) {
    this.revisionLog = revisionLog;
    this.memberId = memberId;
    this.name = name;
    this.clientUrls = clientUrls;
    this.liveInstances = List.of(self());
  }

  /**
   * Joins the instances that share a log. Blocks on the database.
   *
   * @param revisionLog the shared log, or null for the single instance that uses a SQLite file
   * @param clientUrls supplies the URLs at which clients reach this instance; called for each
   *     heartbeat
   */
  public static Instances join(
      @Nullable SharedLog revisionLog,
      long memberId,
      String name,
      Supplier<List<String>> clientUrls)
      throws LogException {
    var instances = new Instances(revisionLog, memberId, name, clientUrls);
    List<InstanceRow> _ = instances.nextHeartbeat().send();
    return instances;
  }

  private InstanceRow self() {
    return new InstanceRow(id, memberId, name, clientUrls.get());
  }

  /**
   * Requests a heartbeat, which marks this instance as alive in the database and fetches the list
   * of live instances. Requests that are made before a heartbeat starts all share its outcome.
   */
  public HeartbeatRequest nextHeartbeat() {
    long before = lastStartedHeartbeat;
    return () -> announceAfter(before);
  }

  private synchronized List<InstanceRow> announceAfter(long before) throws LogException {
    if (lastCompletedHeartbeat <= before && !left) {
      lastStartedHeartbeat++;
      announce();
      lastCompletedHeartbeat = lastStartedHeartbeat;
    }
    if (failure != null) {
      throw failure;
    }
    return liveInstances;
  }

  @GuardedBy("this")
  private void announce() {
    try {
      if (stepDownRequested.getAndSet(false)
          && revisionLog != null
          && leads()
          && !isOnlyInstance()) {
        log.warn("this leader cannot read the other instances' writes, so it steps down");
        revisionLog.leave(self());
      }
      liveInstances = revisionLog == null ? List.of(self()) : revisionLog.announce(self());
      failure = null;
    } catch (LogException e) {
      failure = e;
    }
    LogHealth observer = health;
    if (observer != null && failure != null) {
      observer.failed(LogHealth.Call.HEARTBEAT, failure);
    } else if (observer != null) {
      observer.succeeded(LogHealth.Call.HEARTBEAT);
    }
  }

  /**
   * Reports the heartbeats to the log's health. A leader that is stuck joins again with its next
   * heartbeat, so that another instance backs up and compacts the store.
   */
  public void connect(LogHealth logHealth) {
    health = logHealth;
    logHealth.whenStuck(() -> stepDownRequested.set(true));
  }

  /** Sends a heartbeat, and returns false if it failed. Blocks on the database. */
  public boolean tryAnnounce() {
    try {
      List<InstanceRow> _ = nextHeartbeat().send();
      return true;
    } catch (LogException e) {
      log.atDebug()
          .addKeyValue("error", e.getMessage())
          .log("cannot record this instance's heartbeat");
      return false;
    }
  }

  public long id() {
    return id;
  }

  /** Fails if a live instance runs a version that can't share the database with this one. */
  public void checkVersions() throws LogException {
    for (InstanceRow instance : liveInstances) {
      if (instance.id() >>> ID_RANDOM_BITS != ID_PREFIX) {
        throw new LogException.Corrupt(
            ("the instance \"%s\" runs a version of Rowan that is too old to share the database "
                    + "with this one. Upgrade all instances to commit ff004070 first, or "
                    + "stop them all and start this version")
                .formatted(instance.name()),
            null);
      }
    }
  }

  /**
   * Returns the live instances in the order in which they joined. The list always includes this
   * instance.
   */
  public List<InstanceRow> liveInstances() {
    return liveInstances;
  }

  /** Returns whether other instances can share the log. */
  public boolean shared() {
    return revisionLog != null;
  }

  /** Returns whether this is the only live instance. */
  public boolean isOnlyInstance() {
    return liveInstances.size() == 1;
  }

  /** Returns whether this instance is the leader. */
  public boolean leads() {
    return liveInstances.getFirst().id() == id;
  }

  /** Returns the member id of the leader. */
  public long leaderId() {
    return liveInstances.getFirst().memberId();
  }

  /**
   * Removes this instance from the list, so that the other instances don't wait for its heartbeat
   * to expire. Ignores any failure. Blocks on the database.
   */
  public synchronized void leave() {
    left = true;
    try {
      if (revisionLog != null) {
        revisionLog.leave(self());
      }
    } catch (LogException e) {
      log.atDebug()
          .addKeyValue("error", e.getMessage())
          .log("cannot remove this instance from the list of live instances");
    }
  }
}
