package dev.rowan.quorum.forward;

import dev.rowan.store.request.QueuedCommand;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;

/**
 * The commands that wait to be sent, in order. Guarded by the lock of {@link ForwardedCommands}.
 */
final class WaitingCommands {
  /** Most commands: as many as may wait for a sequencer (C-10). */
  static final int COMMANDS_MAX = 10_000;

  /** Most bytes: 40 requests of the largest size that a client may send. */
  static final long BYTES_MAX = 64L << 20;

  /** Most commands in a call: as many as in a batch of the leader. */
  static final int CALL_COMMANDS_MAX = 1_000;

  /** Most bytes in a call, so that no call delays the others. A larger command goes alone. */
  static final long CALL_BYTES_MAX = 1L << 20;

  private final Deque<QueuedCommand<?>> waiting = new ArrayDeque<>();
  private long bytes;

  /** Adds a command. Returns false if too many wait. */
  boolean add(QueuedCommand<?> queued) {
    boolean fits =
        waiting.size() < COMMANDS_MAX && bytes + queued.command().sizeBytes() <= BYTES_MAX;
    if (fits) {
      waiting.addLast(queued);
      bytes += queued.command().sizeBytes();
    }
    return fits;
  }

  int size() {
    return waiting.size();
  }

  /** Puts commands back at the front of the queue. */
  void putBack(List<QueuedCommand<?>> commands) {
    for (QueuedCommand<?> queued : commands.reversed()) {
      if (!queued.closed()) {
        waiting.addFirst(queued);
        bytes += queued.command().sizeBytes();
      }
    }
  }

  /** Takes the commands for the next call. Drops those that are answered already. */
  List<QueuedCommand<?>> takeForCall() {
    List<QueuedCommand<?>> taken = new ArrayList<>();
    long takenBytes = 0;
    for (QueuedCommand<?> next = waiting.peekFirst(); next != null; next = waiting.peekFirst()) {
      int size = next.command().sizeBytes();
      boolean full =
          taken.size() == CALL_COMMANDS_MAX
              || (!taken.isEmpty() && takenBytes + size > CALL_BYTES_MAX);
      if (full) {
        break;
      }
      waiting.removeFirst();
      bytes -= size;
      if (!next.closed()) {
        taken.add(next);
        takenBytes += size;
      }
    }
    return taken;
  }

  List<QueuedCommand<?>> takeAll() {
    List<QueuedCommand<?>> all = new ArrayList<>(waiting);
    waiting.clear();
    bytes = 0;
    return all;
  }

  /** All waiting commands. Drops those that are answered already. */
  List<QueuedCommand<?>> open() {
    List<QueuedCommand<?>> all = takeAll();
    putBack(all);
    return List.copyOf(waiting);
  }
}
