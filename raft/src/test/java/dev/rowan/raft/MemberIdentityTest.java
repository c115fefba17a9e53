package dev.rowan.raft;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.rowan.raft.member.RaftMembers;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class MemberIdentityTest {
  @TempDir Path directory;

  @Test
  void identityIsReadFromMemberDirectory() throws Exception {
    try (Cluster cluster = Cluster.of(1, directory)) {
      assertThat(RaftMembers.identity(cluster.dir(1))).isEqualTo(new MemberIdentity(Cluster.ID, 1));
    }
  }

  @Test
  void emptyOrMissingDirectoryHasNoIdentity() throws Exception {
    assertThat(RaftMembers.identity(directory)).isNull();
    assertThat(RaftMembers.identity(directory.resolve("missing"))).isNull();
  }

  @Test
  void malformedIdentityFileIsReportedWithItsPath() throws Exception {
    Path file = Files.writeString(directory.resolve("member"), "member=7\n");

    assertThatThrownBy(() -> RaftMembers.identity(directory))
        .isInstanceOf(RaftException.WrongDirectory.class)
        .hasMessageStartingWith(file + ": ");
  }
}
