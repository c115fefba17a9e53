package dev.rowan.backup.archive;

import com.google.common.util.concurrent.Uninterruptibles;
import dev.rowan.proto.rowanpb.Claim;
import dev.rowan.proto.rowanpb.Pulse;
import dev.rowan.store.host.Clock;
import dev.rowan.store.host.Deadline;
import java.io.IOException;
import java.time.Duration;

/**
 * Keeps a late member of a restored quorum from getting another state than the first ones, which
 * run and have continued the archive.
 */
final class RunningQuorum {
  private static final Duration LOOK_PAUSE = Duration.ofMillis(500);

  private RunningQuorum() {}

  /**
   * Waits for two pulses at most. A writer that is silent may still run, but then the member
   * notices at its start that its store differs.
   *
   * @param newest a generation with the cluster ID that the member is to get
   * @throws ArchiveException if that generation's writer runs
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
            "a quorum with these members and this token runs, and has continued %s. Give this member the same --at as the others, whose restores have printed the time"
                .formatted(archive));
      }
    }
  }
}
