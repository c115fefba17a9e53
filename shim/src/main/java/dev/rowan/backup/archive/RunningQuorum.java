package dev.rowan.backup.archive;

import com.google.common.util.concurrent.Uninterruptibles;
import dev.rowan.proto.rowanpb.Claim;
import dev.rowan.proto.rowanpb.Pulse;
import dev.rowan.store.host.Clock;
import dev.rowan.store.host.Deadline;
import java.io.IOException;
import java.time.Duration;

/**
 * Prevents a member that is restored late from getting a different state than the other members of
 * its quorum, which are already running and have added to the archive.
 */
final class RunningQuorum {
  private static final Duration LOOK_PAUSE = Duration.ofMillis(500);

  private RunningQuorum() {}

  /**
   * Checks whether the quorum is already running, waiting for at most two heartbeat periods. A
   * writer that sends no heartbeat may still be running, but in that case the member detects at
   * startup that its store differs.
   *
   * @param newest a generation with the cluster ID that the member will be given
   * @throws ArchiveException if that generation's writer is running
   */
  static void check(Archive archive, Generation newest) throws IOException {
    Pulse first = archive.pulseIfReadable();
    Claim claim = archive.claimIfReadable(newest.number());
    if (first == null || claim == null || first.getState() != Pulse.State.RUNS) {
      return;
    }
    Deadline end = Clock.SYSTEM.after(Duration.ofMillis(2 * claim.getPulseMs()).plus(LOOK_PAUSE));
    while (!end.hasPassed()) {
      Uninterruptibles.sleepUninterruptibly(LOOK_PAUSE);
      Pulse now = archive.pulseIfReadable();
      if (now != null && !now.equals(first)) {
        throw new ArchiveException(
            ("a quorum with these members and this token is already running and has "
                    + "continued writing to %s. Restore this member with the same --at as the other"
                    + " members, whose restores printed the time")
                .formatted(archive));
      }
    }
  }
}
