package dev.rowan.features.backup.snapshot;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.rowan.base.command.CommandException;
import dev.rowan.base.command.Progress;
import dev.rowan.dialects.Head;
import dev.rowan.dialects.endpoint.Endpoint;
import dev.rowan.features.quorum.PeerUrl;
import dev.rowan.features.quorum.QuorumConfig;
import dev.rowan.features.quorum.SeededMember;
import dev.rowan.store.commit.SmallStore;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;
import java.util.zip.ZipEntry;
import java.util.zip.ZipOutputStream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class ZippedSnapshotTest {
  @TempDir Path directory;
  private Path snapshot;
  private Path zip;

  @BeforeEach
  void export() throws Exception {
    try (SmallStore store = new SmallStore(directory.resolve("source"))) {
      store.put("a", "1");
      store.put("b", "2");
    }
    snapshot = directory.resolve("on-demand-server-1");
    zip = directory.resolve("on-demand-server-1.zip");
    var _ =
        Export.write(
            Endpoint.parse("", directory.resolve("source")), snapshot, null, Progress.IGNORED);
  }

  private void compress(String... names) throws IOException {
    try (var out = new ZipOutputStream(Files.newOutputStream(zip))) {
      for (String name : names) {
        out.putNextEntry(new ZipEntry(name));
        Files.copy(snapshot, out);
      }
    }
  }

  private RestoreReport restore() throws CommandException {
    Endpoint target = Endpoint.parse("", directory.resolve("new/target"));
    return Restore.restore(new RestoreSource(zip, false, 0), target, Progress.IGNORED);
  }

  private Head restoreMember(Path from, String name) throws CommandException {
    var member = new QuorumConfig.Member(1, "a", List.of(PeerUrl.parse("http://a:2380")));
    Path data = directory.resolve(name);
    var target =
        new SeededMember(data.resolve("rowan.db"), data.resolve("raft"), 1, List.of(member));
    return Restore.restore(new RestoreSource(from, false, 0), target, Progress.IGNORED).head();
  }

  @Test
  void snapshotIsRestoredFromZipArchive() throws Exception {
    compress("on-demand-server-1", "__MACOSX/._on-demand-server-1");

    assertThat(restore().rows()).isEqualTo(2);
  }

  @Test
  void zippedAndPlainSnapshotsRestoreToSameMemberState() throws Exception {
    compress("on-demand-server-1");

    assertThat(restoreMember(zip, "zipped")).isEqualTo(restoreMember(snapshot, "plain"));
  }

  @Test
  void archiveWithSeveralFilesIsRefused() throws Exception {
    compress("one", "two");

    assertThatThrownBy(this::restore).hasMessageContaining("is a ZIP archive with 2 files");
  }

  @Test
  void truncatedArchiveIsRefusedWithoutAdviceToSkipTheChecksum() throws Exception {
    compress("one");
    Files.write(zip, Arrays.copyOf(Files.readAllBytes(zip), 100));

    assertThatThrownBy(this::restore)
        .hasMessageContaining("is a ZIP archive that is truncated or damaged")
        .hasMessageNotContaining("--skip-hash-check");
  }
}
