package dev.rowan.store.commit;

import dev.rowan.dialects.LogException;
import dev.rowan.dialects.RevisionLog;
import dev.rowan.store.apply.StoreState;
import java.time.Duration;
import org.jspecify.annotations.Nullable;

/**
 * Lets instances that write at the same time append by turns. Without turns, a batch that another
 * instance overtakes is applied for nothing, and the instance that was first is first again. Runs
 * on the sequencer's thread.
 */
final class Turns {
  /** Time after another instance's append during which appends go by turns. */
  private static final Duration CONTENDED = Duration.ofSeconds(1);

  private final RevisionLog revisionLog;
  private final StoreState state;
  private final LogReader reader;

  /** When another instance's append was last noticed. */
  private long contendedNanos = System.nanoTime() - CONTENDED.toNanos() - 1;

  /** What the others appended before this instance's turn; null once it is read. */
  private RevisionLog.@Nullable Changes unread;

  Turns(RevisionLog revisionLog, StoreState state, LogReader reader) {
    this.revisionLog = revisionLog;
    this.state = state;
    this.reader = reader;
  }

  /** Notes that another instance appends too. */
  void contended() {
    contendedNanos = System.nanoTime();
  }

  /** Takes the turn if other instances append too. Returns whether {@link #end} must follow. */
  boolean take() {
    if (System.nanoTime() - contendedNanos <= CONTENDED.toNanos()) {
      unread = revisionLog.takeTurn(state.head(), LogReader.SYNC_ROWS_MAX);
    }
    return unread != null;
  }

  /** Reads what the others appended before this turn. */
  void catchUp() throws LogException {
    RevisionLog.Changes changes = unread;
    unread = null;
    if (changes != null && changes.head().position() != state.head().position()) {
      contended();
      reader.readOn(changes);
    }
  }

  void end() {
    unread = null;
    revisionLog.endTurn();
  }
}
