package dev.rowan.dialects.mysql;

import dev.rowan.dialects.LogException;
import java.sql.SQLException;
import java.time.Duration;

/**
 * Distinguishes a lagging server from one that has lost writes. After a failover, both report an
 * outdated head, but only the lagging server catches up. A server with an outdated head is
 * therefore treated as unavailable for some time. Thread safe.
 *
 * <p>For example, suppose that this process has seen position 90 and the server reports 70. Calls
 * fail while the server reports 75, 82 and 88, and succeed once it reaches 90. If it stays at 70
 * for {@link #STALL_TIMEOUT}, the old head is accepted, and the caller detects that the log went
 * backwards.
 */
final class MysqlLag {
  /**
   * How long a server may report the same outdated head before it is assumed to have lost writes. A
   * replica that is merely catching up applies many transactions per second.
   */
  static final Duration STALL_TIMEOUT = Duration.ofSeconds(10);

  /**
   * How long a server may report an outdated but advancing head before it is assumed to have lost
   * writes. The limit is needed because appends by another instance also advance the head.
   */
  static final Duration LAG_MAX = Duration.ofMinutes(5);

  /**
   * If two checks are further apart than this, the timers for {@link #STALL_TIMEOUT} and {@link
   * #LAG_MAX} are reset.
   */
  private static final Duration CHECK_INTERVAL_MAX = Duration.ofSeconds(5);

  private long newest;
  private boolean behind;
  private long position;
  private long sinceNanos;
  private long movedNanos;
  private long checkedNanos;

  /**
   * Returns the highest position that this process has seen. A later read must not return a lower
   * one.
   */
  synchronized long newest() {
    return newest;
  }

  /** Forgets the highest position seen. Called once the store has recovered from lost commits. */
  synchronized void reset() {
    newest = 0;
    behind = false;
  }

  /** Records a position that was read or appended. */
  synchronized void reached(long reached) {
    newest = Math.max(newest, reached);
    behind = false;
  }

  /**
   * Checks the position of a head that was just read.
   *
   * @param known a position that the log had reached before the read
   * @throws LogException.Unavailable if the head is older than that and the server may still catch
   *     up
   */
  void check(long known, long read) throws LogException.Unavailable {
    check(known, read, System.nanoTime());
  }

  synchronized void check(long known, long read, long nanos) throws LogException.Unavailable {
    if (read >= known) {
      reached(read);
      return;
    }
    if (!behind || nanos - checkedNanos > CHECK_INTERVAL_MAX.toNanos()) {
      behind = true;
      sinceNanos = nanos;
      movedNanos = nanos;
    } else if (read != position) {
      movedNanos = nanos;
    }
    position = read;
    checkedNanos = nanos;
    if (nanos - movedNanos < STALL_TIMEOUT.toNanos() && nanos - sinceNanos < LAG_MAX.toNanos()) {
      String message =
          ("the server is at position %s, but the log had reached %s: the server may still"
                  + " be applying earlier writes")
              .formatted(read, known);
      throw new LogException.Unavailable(message, new SQLException(message));
    }
  }
}
