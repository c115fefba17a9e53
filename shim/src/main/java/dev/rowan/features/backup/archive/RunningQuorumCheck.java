package dev.rowan.features.backup.archive;

import com.google.common.util.concurrent.Uninterruptibles;
import dev.rowan.proto.rowanpb.Claim;
import dev.rowan.proto.rowanpb.Pulse;
import dev.rowan.store.host.Clock;
import dev.rowan.store.host.Deadline;
import java.io.IOException;
import java.time.Duration;

/**
 * Prevents a member from being restored to a different state than the rest of its quorum. That
 * could happen if the other members are already running and have extended the archive.
 */
final class RunningQuorumCheck {
  private static final Duration POLL_INTERVAL = Duration.ofMillis(500);

  private RunningQuorumCheck() {}

  /**
   * Checks whether the quorum is already running, waiting for at most two heartbeat periods. This
   * check misses a running writer that sends no heartbeat, but the restored member then detects the
   * mismatch at startup.
   *
   * @param newest a generation with the cluster ID that the member will be given
   * @throws ArchiveException if that generation's writer is running
   */
  static void check(Archive archive, Generation newest) throws IOException {
    Pulse first = archive.heartbeatIfReadable();
    Claim claim = archive.claimIfReadable(newest.number());
    if (first == null || claim == null || first.getState() != Pulse.State.RUNS) {
      return;
    }
    Deadline end =
        Clock.SYSTEM.after(Duration.ofMillis(2 * claim.getPulseMs()).plus(POLL_INTERVAL));
    while (!end.hasPassed()) {
      Uninterruptibles.sleepUninterruptibly(POLL_INTERVAL);
      Pulse now = archive.heartbeatIfReadable();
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
