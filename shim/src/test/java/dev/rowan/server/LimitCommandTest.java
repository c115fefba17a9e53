package dev.rowan.server;

import static dev.rowan.server.Commands.fails;
import static dev.rowan.server.Commands.run;
import static dev.rowan.server.Commands.succeeds;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Tests the limits that {@code rowan limit} stores. */
final class LimitCommandTest {
  private static final String FAIR = "--quota-policy=fair";
  private static final String LARGE = "x".repeat(600_000);

  @TempDir Path directory;

  private static void assertRefused(Tenants store, String key) {
    assertThatThrownBy(() -> store.put(key, LARGE)).hasMessageContaining("would exceed the limit");
  }

  @Test
  void limitAppliesAtOnceAndSurvivesARestartUntilItIsRemoved() throws Exception {
    try (Tenants store = new Tenants(directory, FAIR)) {
      assertThat(succeeds(store.run("limit")).out()).isEqualTo("No prefix has a limit.\n");
      store.put("/a/pods/1", LARGE);

      assertThat(succeeds(store.run("limit", "/a/", "1MiB")).out())
          .containsPattern("586(\\.\\d)? KiB +1 MiB  /a/");

      assertRefused(store, "/a/pods/2");
      store.put("/ab/pods/1", LARGE);
      store.put("/ab/pods/2", LARGE);
    }
    try (Tenants store = new Tenants(directory, FAIR)) {
      assertRefused(store, "/a/pods/2");
      assertThat(succeeds(store.run("limit", "/a/", "1500KiB")).out().lines()).hasSize(2);
      store.put("/a/pods/2", LARGE);
      assertRefused(store, "/a/pods/3");

      succeeds(store.run("limit", "/a/", "--remove"));

      store.put("/a/pods/3", LARGE);
      fails(store.run("limit", "/a/", "--remove"), "no limit is stored for /a/");
    }
  }

  @Test
  void storedLimitReplacesTheFlagForItsPrefixAlone() throws Exception {
    try (Tenants store = new Tenants(directory, FAIR, "--quota-limits=/a/=100KiB,/b/=100KiB")) {
      succeeds(store.run("limit", "/a/", "4GiB"));
      succeeds(store.run("limit", "/a/events/", "100KiB"));

      store.put("/a/pods/1", LARGE);
      assertRefused(store, "/a/events/1");
      assertRefused(store, "/b/pods/1");

      succeeds(store.run("limit", "/a/", "--remove"));
      assertRefused(store, "/a/pods/2");
    }
  }

  @Test
  void limitsThatThePolicyDoesNotEnforceAreReported() throws Exception {
    try (Tenants store = new Tenants(directory, FAIR)) {
      succeeds(store.run("limit", "/a/", "1MiB"));
    }
    try (Tenants store = new Tenants(directory)) {
      fails(store.run("limit", "/b/", "1MiB"), "start it with --quota-policy fair");
      assertThat(store.run("status").out()).contains("doesn't enforce them");
    }
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          limit /a 1GiB  | must end with a slash
          limit /a/      | either a size such as 1GiB or --remove
          limit --remove | needs a prefix
          limit /a/ 0    | must be a positive size
          limit /a/ much | must be a positive size
          erase          | erase needs a prefix
          """)
  void mistakeOnTheCommandLineIsExplained(String command, String message) {
    fails(run(command.split(" ", -1)), message);
  }
}
