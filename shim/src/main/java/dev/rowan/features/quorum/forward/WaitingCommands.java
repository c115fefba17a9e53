package dev.rowan.features.quorum.forward;

import dev.rowan.base.memory.MemoryPool;
import dev.rowan.store.request.FairQueue;
import dev.rowan.store.request.QueuedCommand;
import java.util.ArrayList;
import java.util.List;

/** The queue of commands to be sent to the leader. Not thread-safe. */
final class WaitingCommands {
  /** The maximum number of queued commands, which is the same as for a sequencer (C-10). */
  static final int COMMANDS_MAX = 10_000;

  /** The maximum number of commands in a call. It matches the leader's maximum batch size. */
  static final int CALL_COMMANDS_MAX = 1_000;

  /**
   * The maximum size of a call, so that one call doesn't delay the others. A larger command is sent
   * in a call of its own.
   */
  static final long CALL_BYTES_MAX = 1L << 20;

  /**
   * The reduced maximum size of a call, which applies while writes to several resources or
   * namespaces are queued. Smaller calls are fairer, because each command has to wait until all
   * commands in its call have completed.
   */
  private static final long CONTENDED_CALL_BYTES_MAX = 128 << 10;

  private final FairQueue<QueuedCommand<?>> waiting;

  WaitingCommands(boolean fair, MemoryPool memory) {
    waiting = new FairQueue<>(COMMANDS_MAX, memory, fair);
  }

  /**
   * Adds a command. Returns the commands that don't fit in the queue, which may include previously
   * queued commands.
   */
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

  /**
   * Removes and returns the commands for the next call, dropping any that already have a response.
   */
  List<QueuedCommand<?>> takeForCall() {
    List<QueuedCommand<?>> taken = new ArrayList<>();
    long takenBytes = 0;
    long bytesMax = waiting.isContended() ? CONTENDED_CALL_BYTES_MAX : CALL_BYTES_MAX;
    for (QueuedCommand<?> next = waiting.peek(); next != null; next = waiting.peek()) {
      int size = next.sizeBytes();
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

  /** Returns all queued commands, after dropping any that already have a response. */
  List<QueuedCommand<?>> pending() {
    waiting.removeIf(QueuedCommand::closed);
    return waiting.toList();
  }
}
