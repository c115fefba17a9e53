package dev.rowan.features.backup.continuous;

import dev.rowan.features.backup.archive.Archive;
import dev.rowan.features.backup.bucket.BucketException;
import dev.rowan.proto.rowanpb.Pulse;
import java.io.IOException;
import java.security.SecureRandom;

/**
 * Writes the heartbeats that identify this process as the archive's writer. Also tracks the
 * archive's running time, which is the total uptime of its writers. The running time is independent
 * of the wall clock, and never exceeds the real elapsed time. Thread-safe.
 */
final class Heartbeat {

  private final Archive archive;
  private final Clocks clocks;

  /** The writer ID that appears in the names of this process's generations. */
  final long writer = new SecureRandom().nextLong();

  private volatile boolean holding;
  private volatile boolean yielded;
  private volatile String newest = "";
  private long beats;

  /** The last generation number that this process claimed. */
  private long claim;

  /** Whether each heartbeat needs a unique object name. */
  private boolean numbered;

  /**
   * The total uptime of the archive's previous writers, and the time at which that total was read.
   */
  private volatile Inherited inherited = new Inherited(-1, 0);

  private record Inherited(long runningMillis, long foundMillis) {}

  Heartbeat(Archive archive, Clocks clocks) {
    this.archive = archive;
    this.clocks = clocks;
  }

  /**
   * Continues counting from another writer's uptime total, unless that total has already been
   * adopted.
   */
  void inherit(long runningMillis) {
    if (runningMillis != inherited.runningMillis) {
      inherited = new Inherited(runningMillis, clocks.millis());
    }
  }

  long runningMillis() {
    Inherited from = inherited;
    return from.runningMillis + clocks.millis() - from.foundMillis;
  }

  /** Sets the name of the archive's latest restore point. */
  void setNewest(String name) {
    newest = name;
  }

  synchronized void claimed(long number) {
    claim = number;
    numbered = false;
    setHolding(true);
  }

  /** Sets whether this process is the archive's current writer. */
  synchronized void setHolding(boolean holds) {
    holding = holds;
    yielded = false;
  }

  /**
   * Returns whether this process has given up the writer role for the next leader, and hasn't yet
   * seen a new writer.
   */
  boolean hasYielded() {
    return yielded;
  }

  /** Withdraws this process's offer to hand over the writer role, if that offer is still open. */
  synchronized void resume(boolean holds) {
    if (yielded) {
      setHolding(holds);
    }
  }

  boolean isHolding() {
    return holding;
  }

  /**
   * Writes a heartbeat if this process is the archive's writer. A state other than RUNS gives up
   * that role. This method blocks.
   */
  synchronized void beat(Pulse.State state) throws IOException {
    if (holding) {
      if (state != Pulse.State.RUNS) {
        holding = false;
        yielded = state == Pulse.State.YIELDED;
      }
      put(
          Pulse.newBuilder()
              .setWriter(writer)
              .setBeat(++beats)
              .setState(state)
              .setRunningMs(runningMillis())
              .setNewest(newest)
              .build());
    }
  }

  private void put(Pulse heartbeat) throws IOException {
    if (!numbered) {
      try {
        archive.put(heartbeat);
        return;
      } catch (BucketException e) {
        if (e.isTemporary()) {
          throw e;
        }
        numbered = true;
      }
    }
    archive.putNumbered(heartbeat, claim);
  }
}
