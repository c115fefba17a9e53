package dev.rowan.quorum.forward;

import dev.rowan.store.request.FairQueue;
import dev.rowan.store.request.QueuedCommand;
import java.util.ArrayList;
import java.util.List;

/** The commands that wait to be sent. Guarded by the lock of {@link ForwardedCommands}. */
final class WaitingCommands {
  /** Most commands: as many as may wait for a sequencer (C-10). */
  static final int COMMANDS_MAX = 10_000;

  /** Most bytes: 40 requests of the largest size that a client may send. */
  static final long BYTES_MAX = 64L << 20;

  /** Most commands in a call: as many as in a batch of the leader. */
  static final int CALL_COMMANDS_MAX = 1_000;

  /** Most bytes in a call, so that no call delays the others. A larger command goes alone. */
  static final long CALL_BYTES_MAX = 1L << 20;

  /** The same while several owners write: a call is answered when its last command is. */
  private static final long CONTENDED_CALL_BYTES_MAX = 128 << 10;

  private final FairQueue<QueuedCommand<?>> waiting;

  WaitingCommands(boolean fair) {
    waiting = new FairQueue<>(COMMANDS_MAX, BYTES_MAX, fair);
  }

  /** Adds a command. Returns the commands for which there is no room, which may be others. */
  List<QueuedCommand<?>> add(QueuedCommand<?> queued) {
    return waiting.offer(queued);
  }

  int size() {
    return waiting.size();
  }

  /** Puts commands back at the front of the queue. */
  void putBack(List<QueuedCommand<?>> commands) {
    for (QueuedCommand<?> queued : commands.reversed()) {
      if (!queued.closed()) {
        waiting.putBack(queued);
      }
    }
  }

  /** Takes the commands for the next call. Drops those that are answered already. */
  List<QueuedCommand<?>> takeForCall() {
    List<QueuedCommand<?>> taken = new ArrayList<>();
    long takenBytes = 0;
    long bytesMax = waiting.isContended() ? CONTENDED_CALL_BYTES_MAX : CALL_BYTES_MAX;
    for (QueuedCommand<?> next = waiting.peek(); next != null; next = waiting.peek()) {
      int size = next.command().sizeBytes();
      boolean full =
          taken.size() == CALL_COMMANDS_MAX || (!taken.isEmpty() && takenBytes + size > bytesMax);
      if (full) {
        break;
      }
      var _ = waiting.poll();
      if (!next.closed()) {
        taken.add(next);
        takenBytes += size;
      }
    }
    return taken;
  }

  List<QueuedCommand<?>> takeAll() {
    return waiting.drain();
  }

  /** All waiting commands. Drops those that are answered already. */
  List<QueuedCommand<?>> open() {
    waiting.removeIf(QueuedCommand::closed);
    return waiting.toList();
  }
}
