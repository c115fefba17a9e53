package dev.rowan.backup.continuous;

import dev.rowan.backup.archive.Archive;
import dev.rowan.backup.bucket.BucketException;
import dev.rowan.proto.rowanpb.Pulse;
import java.io.IOException;
import java.security.SecureRandom;

/**
 * Shows that this process writes the archive, and counts the archive's running time: how long its
 * writers have run in all. No wall clock affects that time, and it never exceeds the real one. Any
 * thread.
 */
final class Heartbeat {

  private final Archive archive;
  private final Clocks clocks;

  /** The id in the names of this process' generations. */
  final long writer = new SecureRandom().nextLong();

  private volatile boolean holding;
  private volatile boolean yielded;
  private volatile String newest = "";
  private long beats;

  /** The number of this process' last claim, and whether its pulses need names of their own. */
  private long claim;

  private boolean numbered;

  /** The running time that another writer left, and when this one found it. */
  private volatile Inherited inherited = new Inherited(-1, 0);

  private record Inherited(long runningMillis, long foundMillis) {}

  Heartbeat(Archive archive, Clocks clocks) {
    this.archive = archive;
    this.clocks = clocks;
  }

  /** Continues the running time of another writer, unless this one does so already. */
  void inherit(long runningMillis) {
    if (runningMillis != inherited.runningMillis) {
      inherited = new Inherited(runningMillis, clocks.millis());
    }
  }

  long runningMillis() {
    Inherited from = inherited;
    return from.runningMillis + clocks.millis() - from.foundMillis;
  }

  /** Sets the name of the archive's newest point. */
  void setNewest(String name) {
    newest = name;
  }

  synchronized void claimed(long number) {
    claim = number;
    numbered = false;
    setHolding(true);
  }

  /** Sets whether this process has the newest claim. */
  synchronized void setHolding(boolean holds) {
    holding = holds;
    yielded = false;
  }

  /**
   * Whether this process has offered the archive to the next leader, and knows of no other claim.
   */
  boolean hasYielded() {
    return yielded;
  }

  /** Ends the offer, unless a new claim has done so. */
  synchronized void resume(boolean holds) {
    if (yielded) {
      setHolding(holds);
    }
  }

  boolean isHolding() {
    return holding;
  }

  /** Writes a pulse if this process holds the archive. Each state but RUNS ends that. Blocks. */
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

  /** Earlier versions read only {@code alive}, so that is tried each time. */
  private void put(Pulse pulse) throws IOException {
    try {
      archive.put(pulse);
    } catch (BucketException e) {
      numbered |= !e.isTemporary();
      if (!numbered) {
        throw e;
      }
    }
    if (numbered) {
      archive.putNumbered(pulse, claim);
    }
  }
}
