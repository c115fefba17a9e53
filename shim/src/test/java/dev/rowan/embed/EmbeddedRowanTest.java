package dev.rowan.embed;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.rowan.dialects.LogException;
import dev.rowan.harness.ChildJvm;
import dev.rowan.harness.Exec;
import dev.rowan.harness.Ports;
import java.io.IOException;
import java.io.InputStream;
import java.net.HttpURLConnection;
import java.net.URI;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.Statement;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

final class EmbeddedRowanTest {
  private static final String ANY_PORT = "--listen-client-urls=http://127.0.0.1:0";

  @TempDir Path directory;

  private String data() {
    return "--data-dir=" + directory;
  }

  /** Puts a key through the JSON gateway, and returns the response. */
  static String put(URI url) throws IOException {
    var call = (HttpURLConnection) url.resolve("/v3/kv/put").toURL().openConnection();
    call.setDoOutput(true);
    call.getOutputStream().write("{\"key\":\"YQ==\"}".getBytes(UTF_8));
    try (InputStream response = call.getInputStream()) {
      return new String(response.readAllBytes(), UTF_8);
    } finally {
      call.disconnect();
    }
  }

  private static Set<Thread> threads() {
    return new HashSet<>(Thread.getAllStackTraces().keySet());
  }

  /**
   * Asserts that no new threads remain, except for daemon threads that libraries keep for the
   * lifetime of the JVM.
   */
  private static void assertNoThreadSince(Set<Thread> before) {
    assertThat(threads())
        .filteredOn(thread -> !before.contains(thread))
        .allMatch(Thread::isDaemon)
        // Ignore the JDK's internal threads, such as the one that waits for keytool. An earlier
        // test may have started them.
        .filteredOn(thread -> !thread.getClass().getSimpleName().equals("InnocuousThread"))
        .extracting(Thread::getName)
        .allMatch(name -> name.matches("(ForkJoinPool|VirtualThread|Keep-Alive|timer\\d).*"));
  }

  /** The driver reports the first failure in a JVM differently from the later ones. */
  @Test
  void startWithoutSqliteLibraryNamesTheRemedy() {
    Exec starts =
        Exec.run(
            ChildJvm.command(
                List.of("-Dorg.sqlite.tmpdir=" + directory.resolve("missing")),
                TwoStarts.class,
                data(),
                ANY_PORT));

    assertThat(starts.output().lines().filter(line -> line.startsWith("failed: ")))
        .hasSize(2)
        .allMatch(line -> line.contains("noexec") && line.contains("-Dorg.sqlite.tmpdir"));
  }

  /** Starts a server twice with the given flags, and prints the failures. */
  static final class TwoStarts {
    public static void main(String[] flags) {
      for (int i = 0; i < 2; i++) {
        try {
          EmbeddedRowan.start(flags).close();
        } catch (IllegalStateException e) {
          System.out.println("failed: " + e.getMessage());
        }
      }
    }
  }

  @Test
  void servesOnFreePortAndKeepsDataAcrossRestart() throws Exception {
    try (var rowan = EmbeddedRowan.start(data(), ANY_PORT)) {
      assertThat(rowan.clientUrl().getPort()).isPositive();
      assertThat(put(rowan.clientUrl())).contains("\"revision\":\"2\"");
    }
    try (var rowan = EmbeddedRowan.start(data(), ANY_PORT)) {
      assertThat(put(rowan.clientUrl())).contains("\"revision\":\"3\"");
    }
  }

  @Test
  void closeLeavesNoThreads() throws Exception {
    Set<Thread> before = threads();

    try (var rowan =
        EmbeddedRowan.start(
            data(), ANY_PORT + ",https://127.0.0.1:0", "--auto-tls", "--history-retention=1h")) {
      put(rowan.clientUrl());
    }

    assertNoThreadSince(before);
  }

  @Test
  void closingQuorumMemberLeavesNoThreads() throws Exception {
    String peer = "http://127.0.0.1:" + Ports.free();
    Set<Thread> before = threads();

    try (var rowan =
        EmbeddedRowan.start(
            data(), ANY_PORT, "--listen-peer-urls=" + peer, "--initial-cluster=default=" + peer)) {
      put(rowan.clientUrl());
    }

    assertNoThreadSince(before);
  }

  @Test
  void errorForInvalidValueMentionsTheFlag() {
    assertThatThrownBy(() -> EmbeddedRowan.start("--max-txn-ops=many"))
        .isInstanceOf(IllegalArgumentException.class)
        .hasMessageContaining("--max-txn-ops");
  }

  @Test
  void flagThatAffectsWholeProcessIsRejected() {
    assertThatThrownBy(() -> EmbeddedRowan.start("--log-level=debug"))
        .isInstanceOf(IllegalArgumentException.class)
        .hasMessageContainingAll("--log-level", "SLF4J");
  }

  @Test
  void failedStartThrowsAndLeavesNoThreads() {
    try (var first = EmbeddedRowan.start("--data-dir=" + directory.resolve("first"), ANY_PORT)) {
      Set<Thread> before = threads();

      assertThatThrownBy(
              () -> EmbeddedRowan.start(data(), "--listen-client-urls=" + first.clientUrl()))
          .isInstanceOf(IllegalStateException.class)
          .hasMessageContaining(Integer.toString(first.clientUrl().getPort()));

      assertThat(threads())
          .filteredOn(thread -> !before.contains(thread))
          .noneMatch(thread -> thread.getName().matches("(loop|accept|rowan-embedded).*"));
    }
  }

  @Test
  void interruptCancelsWaitForUnavailableDatabase() {
    Thread.currentThread().interrupt();

    assertThatThrownBy(() ->
            EmbeddedRowan.start(
                "--endpoint=postgres://rowan@127.0.0.1:" + Ports.free() + "/rowan", ANY_PORT))
        .hasMessageContaining("interrupted");

    assertThat(Thread.interrupted()).isTrue();
  }

  @Test
  void storeFailureStopsTheServerButNotTheProcess() throws Exception {
    var rowan = EmbeddedRowan.start(data(), ANY_PORT);
    put(rowan.clientUrl());
    try (Connection file =
            DriverManager.getConnection("jdbc:sqlite:" + directory.resolve("rowan.db"));
        Statement statement = file.createStatement()) {
      statement.execute("PRAGMA busy_timeout = 30000");
      statement.execute("DELETE FROM head");
    }

    assertThatThrownBy(() -> put(rowan.clientUrl())).isInstanceOf(IOException.class);

    assertThatThrownBy(rowan::close)
        .hasMessageContaining("store failed")
        .hasCauseInstanceOf(LogException.Corrupt.class);
    rowan.close();
  }
}
