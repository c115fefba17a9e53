package dev.rowan.server;

import dev.rowan.embed.EmbeddedRowan;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;

/** Starts a complete server with a SQLite file inside the test's process. */
final class SingleServer {
  private SingleServer() {}

  /** Starts a server on a free port, with its data in the given directory. */
  static EmbeddedRowan start(Path directory, String... flags) {
    List<String> all =
        new ArrayList<>(
            List.of(
                "--data-dir=" + directory.resolve("data"),
                "--listen-client-urls=http://127.0.0.1:0",
                "--unsafe-no-fsync"));
    all.addAll(List.of(flags));
    return EmbeddedRowan.start(all.toArray(String[]::new));
  }
}
