package dev.rowan.it.upgrade;

import static org.awaitility.Awaitility.await;

import dev.rowan.it.Embedded;
import dev.rowan.it.Server;
import java.time.Duration;
import java.util.List;

/** The archive that all versions of one store write in turn. */
final class Archive {
  private final String url = "file://" + Server.newDirectory("upgrade-archive").toAbsolutePath();

  List<String> flags() {
    return List.of("--backup-url=" + url, "--backup-interval=1s");
  }

  /** Waits until a restore has every acknowledged write. */
  void assertRestores(Writers writers) {
    await()
        .atMost(Duration.ofMinutes(2))
        .pollInterval(Duration.ofSeconds(2))
        .untilAsserted(() -> {
          String file = "sqlite://" + Server.newDirectory("upgrade-restore").resolve("rowan.db");
          var _ = Embedded.output("restore", url, "--endpoint=" + file);
          try (Server restored = Embedded.over(file)) {
            writers.assertAllAt("the archive", restored.client());
          }
        });
  }
}
