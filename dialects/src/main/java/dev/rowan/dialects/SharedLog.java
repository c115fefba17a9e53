package dev.rowan.dialects;

import dev.rowan.dialects.sql.RenderedStatement;
import java.time.Duration;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * A log to which other instances also append. The default methods are intended for a Raft quorum,
 * which needs no write lock and has its own member list.
 */
public interface SharedLog extends RevisionLog {
  /** Returned by {@link #awaitAppend} if no notification arrived. */
  long NO_NOTIFICATION = 0;

  /**
   * Waits for a notification that another instance has appended to the log. Returns early if the
   * log is closed. Notifications can be lost, so callers must also poll the head. Only one thread
   * may call this at a time.
   *
   * @return the latest position reported by a notification, or {@link #NO_NOTIFICATION}
   */
  long awaitAppend(Duration atMost) throws InterruptedException;

  /** The maximum time that an instance waits for the write lock. */
  Duration WRITE_LOCK_WAIT_MAX = Duration.ofMillis(500);

  /**
   * Acquires the write lock, which is held until the next append or {@link #releaseWriteLock}. The
   * lock is granted in request order, and avoids conflicts between instances. It is only an
   * optimization: {@link #append} alone decides whether a batch commits, with or without the lock.
   * Only the appending thread may call this.
   *
   * @return the changes after {@code known} at the time the lock was acquired, as in {@link
   *     #changesSince}. Null if the lock wasn't acquired, because the wait timed out, a call
   *     failed, or the log has no write lock
   */
  default @Nullable Changes acquireWriteLock(Head known, int rowsMax) {
    return null;
  }

  /**
   * Like {@link #acquireWriteLock}, but for a batch that has conflicted repeatedly. A log whose
   * lock is too expensive for routine use implements only this method.
   */
  default @Nullable Changes acquireWriteLockForRetry(Head known, int rowsMax) {
    return acquireWriteLock(known, rowsMax);
  }

  /**
   * Returns whether, since the last call, an append has bypassed an instance that was holding or
   * awaiting the write lock. The caller should then use the lock too, or it may starve that
   * instance. Only the appending thread may call this.
   */
  default boolean bypassedWriteLock() {
    return false;
  }

  /** Releases the write lock if this instance holds it. */
  default void releaseWriteLock() {}

  /**
   * How long an instance is considered alive after its last announcement, measured by the
   * database's clock.
   */
  Duration INSTANCE_TTL = RenderedStatement.INSTANCE_TTL;

  /**
   * Announces this instance to the other instances that share the log.
   *
   * @return all live instances, including this one, in the order in which they joined
   */
  default List<InstanceRow> announce(InstanceRow self) throws LogException {
    return List.of(self);
  }

  /** Returns the live instances, without joining them. */
  default List<InstanceRow> liveInstances() throws LogException {
    return List.of();
  }

  /** Removes this instance from the list of live instances. */
  default void leave(InstanceRow self) throws LogException {}
}
