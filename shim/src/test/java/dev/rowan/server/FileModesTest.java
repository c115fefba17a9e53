package dev.rowan.server;

import static org.assertj.core.api.Assertions.assertThat;

import dev.rowan.embed.EmbeddedRowan;
import dev.rowan.harness.Ports;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests that other users can't read values, whatever the umask and the data directory's mode. */
class FileModesTest {
  @TempDir Path directory;

  private EmbeddedRowan start(String peer) throws Exception {
    return EmbeddedRowan.start(
        "--data-dir=" + directory,
        "--listen-client-urls=http://127.0.0.1:0",
        "--initial-cluster=default=" + peer,
        "--listen-peer-urls=" + peer);
  }

  private List<Path> files() throws IOException {
    try (Stream<Path> files = Files.walk(directory)) {
      return files.skip(1).toList();
    }
  }

  private static String mode(Path file) throws IOException {
    return PosixFilePermissions.toString(Files.getPosixFilePermissions(file));
  }

  @Test
  void membersFilesArePrivateAndWiderModesAreCorrectedAtStartup() throws Exception {
    String peer = "http://127.0.0.1:" + Ports.free();
    start(peer).close();
    assertThat(mode(directory.resolve("raft"))).isEqualTo("rwx------");
    List<Path> withValues =
        files().stream()
            .filter(file -> file.toString().matches(".*/(rowan.db|raft|log_[^/]*)"))
            .toList();
    assertThat(withValues).hasSizeGreaterThanOrEqualTo(3);
    for (Path file : withValues) {
      Files.setPosixFilePermissions(file, PosixFilePermissions.fromString("rwxr-xr-x"));
    }

    try (EmbeddedRowan _ = start(peer)) {
      for (Path file : files()) {
        if (withValues.contains(file) || file.toString().endsWith("-wal")) {
          assertThat(mode(file)).as("%s", file).endsWith("------");
        }
      }
    }
  }
}
