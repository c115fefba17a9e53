package dev.rowan.packaging;

import static org.assertj.core.api.Assertions.assertThat;

import dev.rowan.harness.Suite;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import org.apache.commons.compress.archivers.tar.TarArchiveEntry;
import org.apache.commons.compress.archivers.tar.TarArchiveInputStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

@Suite.Packages
class TarTest {
  private static final Instant TIME = Instant.parse("2026-01-01T00:00:00Z");

  @TempDir Path directory;

  private static byte[] tar(List<Entry> entries) throws IOException {
    ByteArrayOutputStream out = new ByteArrayOutputStream();
    Tar.write(out, TIME, entries);
    return out.toByteArray();
  }

  @Test
  void sameEntriesInAnyOrderProduceIdenticalArchive() throws IOException {
    Path file = Files.writeString(directory.resolve("file"), "content");
    List<Entry> entries =
        List.of(
            Entry.Directory.of("a"),
            new Entry.File("a/b", Entry.FILE_MODE, file),
            new Entry.Text("a/c", Entry.EXECUTABLE_MODE, "text"),
            new Entry.Link("a/d", "c"));
    byte[] before = tar(entries);
    Files.writeString(file, "content");

    assertThat(tar(entries.reversed())).isEqualTo(before);
  }

  @Test
  void entriesHaveFixedTimestampAndNoUserName() throws IOException {
    List<Entry> entries =
        List.of(
            new Entry.Text("t".repeat(150), Entry.FILE_MODE, "text"),
            new Entry.Directory("home", 0700, 65532),
            new Entry.Link("link", "home"));
    List<String> read = new ArrayList<>();

    try (TarArchiveInputStream tar =
        new TarArchiveInputStream(new ByteArrayInputStream(tar(entries)))) {
      for (TarArchiveEntry entry = tar.getNextEntry(); entry != null; entry = tar.getNextEntry()) {
        assertThat(entry.getLastModifiedDate().toInstant()).isEqualTo(TIME);
        assertThat(entry.getUserName()).isEmpty();
        int mode = entry.getMode() & 07777;
        read.add(entry.getName() + " " + Integer.toOctalString(mode) + " " + entry.getLongUserId());
      }
    }

    assertThat(read).containsExactly("home/ 700 65532", "link 777 0", "t".repeat(150) + " 644 0");
  }

  @Test
  void archivingDirectoryPreservesExecutableBitsAndSymlinks() throws IOException {
    Path program = Files.createFile(directory.resolve("program"));
    assertThat(program.toFile().setExecutable(true)).isTrue();
    Files.createDirectory(directory.resolve("sub"));
    Files.createSymbolicLink(directory.resolve("sub/link"), Path.of("../program"));

    assertThat(Entry.tree(directory, "top"))
        .containsExactlyInAnyOrder(
            Entry.Directory.of("top"),
            new Entry.File("top/program", Entry.EXECUTABLE_MODE, program),
            Entry.Directory.of("top/sub"),
            new Entry.Link("top/sub/link", "../program"));
  }
}
