package dev.rowan.server;

import static dev.rowan.server.Commands.run;
import static dev.rowan.server.Commands.succeeds;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests that a second restore, to another point in time, continues above the first one. */
final class RepeatedRestoreTest {
  @TempDir Path directory;

  @Test
  void restoreContinuesAboveEveryRevisionInTheArchive() throws Exception {
    String archive = "file://" + directory.resolve("archive");
    try (Tenants first = new Tenants(directory.resolve("first"), "--backup-url=" + archive)) {
      awaitGenerations(archive, 1);
      first.put("/a", "1");
      first.put("/a", "2");
    }
    succeeds(
        run(
            "restore",
            archive,
            "--at=2",
            "--bump-revision=5000000000",
            "--data-dir=" + directory.resolve("second/data")));
    long seen;
    try (Tenants second = new Tenants(directory.resolve("second"), "--backup-url=" + archive)) {
      awaitGenerations(archive, 2);
      seen = second.revision();
    }

    succeeds(run("restore", archive, "--at=3", "--data-dir=" + directory.resolve("third/data")));

    try (Tenants third = new Tenants(directory.resolve("third"))) {
      assertThat(third.values("/")).containsEntry("a", "2");
      assertThat(third.revision()).isGreaterThan(seen);
    }
    String refusal =
        run(
                "restore",
                archive,
                "--at=3",
                "--name=a",
                "--data-dir=" + directory.resolve("member"),
                "--initial-cluster=a=http://127.0.0.1:1,b=http://127.0.0.1:2")
            .err();
    assertThat(Long.parseLong(refusal.replaceFirst("(?s).*Add --bump-revision (\\d+).*", "$1")))
        .isGreaterThan(seen);
  }

  private static void awaitGenerations(String archive, int count) {
    await().until(() -> run("backup", "verify", archive).out().contains("00000" + count + "-"));
  }
}
