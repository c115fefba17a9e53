package dev.rowan.store.request;

import dev.rowan.store.host.Deadlines;
import java.util.List;

/**
 * Forwards commands to the quorum's leader, so that batches from different members don't conflict.
 * Methods may be called from any thread unless documented otherwise, and must not block.
 */
public interface Forwarding {
  /** An implementation that forwards nothing, so that this instance orders every command itself. */
  Forwarding NONE =
      new Forwarding() {
        @Override
        public boolean appendsLocally() {
          return true;
        }

        @Override
        public boolean tryForward(QueuedCommand<?> queued) {
          return false;
        }

        @Override
        public void forwardUnappended(List<QueuedCommand<?>> batch) {}

        @Override
        public void published(long position) {}

        @Override
        public long rejectLate(long nowNanos) {
          return Deadlines.NONE;
        }

        @Override
        public int pendingCount() {
          return 0;
        }

        @Override
        public void close() {}
      };

  /** Returns whether this instance appends its own batches to the log. */
  boolean appendsLocally();

  /**
   * Offers a command for forwarding. If the command is accepted, its response is sent later.
   *
   * @return whether the command was accepted
   */
  boolean tryForward(QueuedCommand<?> queued);

  /**
   * Offers commands that this instance could not append because another member has become the
   * leader. Accepted commands are removed from the list, and the sequencer retries the rest. Called
   * on the sequencer thread.
   */
  void forwardUnappended(List<QueuedCommand<?>> batch);

  /** Called on the sequencer thread when the index has been published at the given log position. */
  void published(long position);

  /**
   * Rejects commands that have missed their deadline, as described in {@link
   * Deadlines.WaitingCalls}.
   */
  long rejectLate(long nowNanos);

  /** Returns the number of accepted commands that don't have a response yet. */
  int pendingCount();

  /** Fails all accepted commands with "server stopped", and declines any further commands. */
  void close();
}
