package dev.rowan.dialects;

import dev.rowan.dialects.sql.Rendered;
import java.time.Duration;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * A log to which other instances append too. The defaults suit a quorum, whose leader appends for
 * all, and which lists its members itself.
 */
public interface SharedLog extends RevisionLog {
  /** {@link #awaitAppend} returns it if there was no notification. */
  long NO_NOTIFICATION = 0;

  /**
   * Waits for a notification that another instance appended to a shared log. Returns earlier if the
   * log is closed. Notifications may be missing, so callers also have to read the head. Called by
   * one thread at a time.
   *
   * @return the newest position in a notification, or {@link #NO_NOTIFICATION}
   */
  long awaitAppend(Duration atMost) throws InterruptedException;

  /** How long an instance waits for its turn to append. */
  Duration TURN_WAIT_MAX = Duration.ofMillis(500);

  /**
   * Waits for this instance's turn to append. Instances get their turns in the order in which they
   * ask, which avoids conflicts. Turns don't decide anything: {@link #append} does, also for an
   * instance without a turn. The appending thread calls it.
   *
   * @return the changes after {@code known} at the beginning of the turn, as {@link #changesSince}
   *     returns them. The turn lasts until the next append or {@link #endTurn}. Null without a
   *     turn: it took too long, a call failed, or the log has no turns
   */
  default @Nullable Changes takeTurn(Head known, int rowsMax) {
    return null;
  }

  /** Ends the turn, if there is one. */
  default void endTurn() {}

  /**
   * Time after its last announcement at which an instance counts as gone, by the database's clock.
   */
  Duration INSTANCE_LIVES = Rendered.INSTANCE_LIVES;

  /**
   * Announces this instance to the others over a shared log.
   *
   * @return all instances that are alive, including this one, in the order in which they joined
   */
  default List<InstanceRow> announce(InstanceRow self) throws LogException {
    return List.of(self);
  }

  /** Removes this instance from those that are alive. */
  default void leave(InstanceRow self) throws LogException {}
}
