package dev.rowan.server;

import dev.rowan.cli.CommandLine;
import dev.rowan.cli.Invocation;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;

/** A whole server over a SQLite file, in the test's process. */
final class SingleServer {
  private SingleServer() {}

  /** Starts one on a free port, with its data in the folder. */
  static Server start(Path folder, String... flags) throws Exception {
    List<String> all =
        new ArrayList<>(
            List.of(
                "--data-dir=" + folder.resolve("data"),
                "--listen-client-urls=http://127.0.0.1:0",
                "--unsafe-no-fsync"));
    all.addAll(List.of(flags));
    var serve = (Invocation.Serve) CommandLine.parse(all, Map.of(), false);
    return Server.start(serve.config());
  }
}
