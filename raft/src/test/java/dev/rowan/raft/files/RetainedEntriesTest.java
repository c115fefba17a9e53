package dev.rowan.raft.files;

import static org.assertj.core.api.Assertions.assertThat;

import dev.rowan.raft.PeerProgress;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Test;

class RetainedEntriesTest {
  private static final long MEMBER = 3;

  private long nanos;
  private final RetainedEntries kept = new RetainedEntries(() -> nanos);

  private static List<PeerProgress> has(long index) {
    return List.of(new PeerProgress(MEMBER, index, Duration.ZERO));
  }

  @Test
  void entriesAfterSnapshotAreRetainedUntilReceiverCatchesUp() {
    kept.writing(MEMBER);
    assertThat(kept.deletable(500, has(-1))).isEqualTo(-1);

    kept.written(MEMBER, 100);
    assertThat(kept.deletable(50, has(-1))).isEqualTo(50);
    assertThat(kept.deletable(900, has(-1))).isEqualTo(100);
    assertThat(kept.deletable(900, has(100))).isEqualTo(100);
    assertThat(kept.deletable(900, has(700))).isEqualTo(700);

    assertThat(kept.deletable(900, has(950))).isEqualTo(900);
    assertThat(kept.deletable(2000, has(950))).as("it has caught up").isEqualTo(2000);
  }

  @Test
  void retainedEntriesAreDeletedIfSnapshotReceiverStalls() {
    kept.writing(MEMBER);
    nanos += 2 * RetainedEntries.IDLE_MAX.toNanos();
    assertThat(kept.deletable(900, has(-1))).as("the copy is being written").isEqualTo(-1);

    kept.written(MEMBER, 100);
    nanos += RetainedEntries.IDLE_MAX.toNanos();
    kept.sent(MEMBER);
    nanos += RetainedEntries.IDLE_MAX.toNanos();
    assertThat(kept.deletable(900, has(100))).isEqualTo(100);

    nanos += RetainedEntries.IDLE_MAX.toNanos() + 1;
    assertThat(kept.deletable(900, has(100))).isEqualTo(900);
  }

  @Test
  void failedSnapshotDoesNotRetainEntries() {
    kept.writing(MEMBER);
    kept.failed(MEMBER);

    assertThat(kept.deletable(900, List.of())).isEqualTo(900);
  }
}
