package dev.rowan.backup.continuous;

import dev.rowan.backup.archive.Archive;
import dev.rowan.backup.bucket.BucketException;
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

  /**
   * The number of this process's last claim. The next field records whether each heartbeat needs a
   * unique object name.
   */
  private long claim;

  private boolean numbered;

  /** The running time inherited from the previous writer, and the time at which it was read. */
  private volatile Inherited inherited = new Inherited(-1, 0);

  private record Inherited(long runningMillis, long foundMillis) {}

  Heartbeat(Archive archive, Clocks clocks) {
    this.archive = archive;
    this.clocks = clocks;
  }

  /**
   * Continues counting from the running time of another writer, unless that value has already been
   * inherited.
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

  /** Sets whether this process holds the latest claim. */
  synchronized void setHolding(boolean holds) {
    holding = holds;
    yielded = false;
  }

  /**
   * Returns whether this process has yielded the archive to the next leader and hasn't seen another
   * claim since.
   */
  boolean hasYielded() {
    return yielded;
  }

  /** Cancels the yield, unless a new claim has already cancelled it. */
  synchronized void resume(boolean holds) {
    if (yielded) {
      setHolding(holds);
    }
  }

  boolean isHolding() {
    return holding;
  }

  /**
   * Writes a heartbeat if this process holds the archive. Any state other than RUNS releases the
   * archive. This method blocks.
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

  /**
   * Uploads a heartbeat. The object {@code alive} is always tried first, because earlier versions
   * of Rowan read only that object.
   */
  private void put(Pulse heartbeat) throws IOException {
    try {
      archive.put(heartbeat);
    } catch (BucketException e) {
      numbered |= !e.isTemporary();
      if (!numbered) {
        throw e;
      }
    }
    if (numbered) {
      archive.putNumbered(heartbeat, claim);
    }
  }
}
