package dev.rowan.store.request;

import dev.rowan.store.host.Deadlines;
import java.util.List;

/**
 * Forwards commands to the quorum's leader, so that members' batches don't conflict. Any thread
 * unless a method says otherwise. Must not block.
 */
public interface Forwarding {
  /** Forwards nothing: this instance orders every command. */
  Forwarding NONE =
      new Forwarding() {
        @Override
        public boolean appendsHere() {
          return true;
        }

        @Override
        public boolean take(QueuedCommand<?> queued) {
          return false;
        }

        @Override
        public void takeBack(List<QueuedCommand<?>> batch) {}

        @Override
        public void published(long position) {}

        @Override
        public long rejectLate(long nowNanos) {
          return Deadlines.NONE;
        }

        @Override
        public int waiting() {
          return 0;
        }

        @Override
        public void close() {}
      };

  /** Whether this instance appends its own batches. */
  boolean appendsHere();

  /**
   * Accepts the command and answers it later, or declines it.
   *
   * @return whether it was accepted
   */
  boolean take(QueuedCommand<?> queued);

  /**
   * Takes commands that this instance could not append because another one leads by now. Removes
   * them from the list; the sequencer tries again what it keeps. On the sequencer's thread.
   */
  void takeBack(List<QueuedCommand<?>> batch);

  /** The index is published at a position of the log. On the sequencer's thread. */
  void published(long position);

  /** Rejects expired commands, as {@link Deadlines.WaitingCalls}. */
  long rejectLate(long nowNanos);

  /** Commands that were accepted and aren't answered yet. */
  int waiting();

  /** Answers "server stopped" to all accepted commands, and declines new ones. */
  void close();
}
