package dev.rowan.features.quorum;

import static org.assertj.core.api.Assertions.assertThat;

import dev.rowan.harness.SmallDisk;
import dev.rowan.harness.Suite;
import java.io.IOException;
import org.junit.jupiter.api.Test;

@Suite.Ci
final class MemberFailureTest {
  @Test
  void lackOfInodesIsNamedAlthoughTheLibraryOmitsIt() {
    try (SmallDisk disk = SmallDisk.mount(16)) {
      disk.exhaustInodes();

      assertThat(new MemberFailure(disk.directory().resolve("raft"), new IOException("I/O error")))
          .hasMessageContaining("run out of inodes: I/O error");
    }
  }
}
