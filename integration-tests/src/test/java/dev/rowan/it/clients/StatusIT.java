package dev.rowan.it.clients;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import com.google.gson.JsonObject;
import com.google.gson.JsonParser;
import dev.rowan.harness.Exec;
import dev.rowan.harness.Ports;
import dev.rowan.harness.PostgresServer;
import dev.rowan.harness.ServerProcess;
import dev.rowan.harness.Suite;
import dev.rowan.it.Client;
import dev.rowan.it.Embedded;
import dev.rowan.it.Etcdctl;
import dev.rowan.it.Launcher;
import dev.rowan.it.Members;
import dev.rowan.it.Server;
import dev.rowan.it.conformance.Requests;
import dev.rowan.it.quorum.QuorumGroup;
import dev.rowan.net.tls.Authority;
import io.netty.pkitesting.X509Bundle;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Runs {@code rowan status} against healthy and unhealthy servers in each deployment mode. */
@Suite.Clients
final class StatusIT {
  @TempDir Path directory;

  private static Exec status(Server server, String... flags) {
    return status(Members.url(server.port()), flags);
  }

  private static Exec status(String endpoints, String... flags) {
    Exec result =
        Embedded.command(
            Stream.concat(Stream.of("status", "--endpoints=" + endpoints), Stream.of(flags))
                .toList());
    System.out.println("$ rowan status " + String.join(" ", flags) + "\n" + result.output());
    return result;
  }

  private static void assertStatus(Exec result, int exitStatus, String... texts) {
    assertThat(result.output()).contains(texts);
    assertThat(result.status()).as(result.output()).isEqualTo(exitStatus);
  }

  @Test
  void singleServerIsHealthyUntilItsQuotaIsExhausted() {
    try (Server server =
            Embedded.overSqlite(
                "--name=one",
                "--history-retention=7d",
                "--quota-backend-bytes=2MiB",
                "--backup-url=file://" + directory);
        Client client = server.client()) {
      var _ = client.kv().put(Requests.put("/registry/pods/a/b", "x").build());
      await()
          .untilAsserted(() ->
              assertStatus(
                  status(server),
                  0,
                  "one, Rowan",
                  "one file",
                  "SQLite",
                  "of 2 MiB",
                  "/registry/pods/",
                  "saved ",
                  "kept for 7 days",
                  "No problems found."));

      assertThatThrownBy(() ->
              IntStream.range(0, 100)
                  .forEach(i -> client.kv().put(Requests.put("/big", "x".repeat(100_000)).build())))
          .hasMessageContaining("space exceeded");

      await().untilAsserted(() -> assertStatus(status(server), 1, "NOSPACE", "Next: Delete keys"));
      JsonObject report =
          JsonParser.parseString(status(server, "-o", "json").output()).getAsJsonObject();
      assertThat(report.get("healthy").getAsBoolean()).isFalse();
      JsonObject first = report.getAsJsonArray("servers").get(0).getAsJsonObject();
      assertThat(first.get("mode").getAsString()).isEqualTo("FILE");
      assertThat(first.get("disk_free_bytes").getAsLong())
          .isPositive()
          .isLessThan(first.get("disk_bytes").getAsLong());
    }
  }

  @Test
  void quorumReportsLostMemberAndThenLostMajority() {
    List<Server> members = Embedded.quorum(3, "--initial-cluster-state=auto");
    try (Server survivor = members.get(0)) {
      assertStatus(status(survivor, "--cluster"), 0, "quorum, 3 members", "leader", "follower");

      members.get(1).close();
      await()
          .untilAsserted(() ->
              assertStatus(
                  status(survivor),
                  1,
                  "1 problem",
                  "Member m1 doesn't respond",
                  "etcdctl member remove"));

      members.get(2).close();
      await()
          .untilAsserted(() ->
              assertStatus(
                  status(survivor),
                  1,
                  "there is no leader",
                  "Start a majority",
                  "see the runbooks"));
    }
  }

  @Test
  void instancesAreListedAndUnreachableDatabaseIsReported() {
    try (PostgresServer postgres = PostgresServer.start()) {
      String database = postgres.newDatabase();
      try (Server a = Embedded.over(database, "--name=a");
          Server _ = Embedded.over(database, "--name=b")) {
        await()
            .untilAsserted(() ->
                assertStatus(status(a, "--cluster"), 0, "2 instances", "PostgreSQL, postgres://"));
        assertThat(status(a).output()).doesNotContain("@");

        postgres.stop();

        await()
            .untilAsserted(() ->
                assertStatus(status(a), 1, "Requests are failing", "Check that the database"));
      }
    }
  }

  @Test
  void memberThatAdvertisesAnotherServersUrlIsReportedAsUnchecked() {
    try (QuorumGroup group = QuorumGroup.of(2)) {
      group.start(0);
      group.start(1, "--advertise-client-urls=" + Members.url(group.member(0).port())).awaitReady();
      group.member(0).process().awaitReady();

      await()
          .untilAsserted(
              () -> assertStatus(status(group.member(0), "--cluster"), 1, "m1 was not checked"));
    }
  }

  @Test
  void mirrorReportsItsLagWhenSourceIsDown() {
    Server source = Embedded.overSqlite();
    try (Server mirror = Embedded.overSqlite("--follow=" + Members.url(source.port()))) {
      await()
          .untilAsserted(
              () -> assertStatus(status(mirror), 0, "follows " + Members.url(source.port())));

      source.close();

      await()
          .untilAsserted(
              () -> assertStatus(status(mirror), 1, "has not caught up with its source"));
    }
  }

  @Test
  void memberThatWaitsForOthersAndAbsentServerAreReported() {
    int port = Ports.free();
    String peer = Members.url(Ports.free());
    assertStatus(
        status(Members.url(port)), 1, "Cannot get the status", "Check that the server is running");

    List<String> flags =
        List.of(
            "--name=a",
            "--data-dir=" + directory.resolve("a"),
            "--listen-client-urls=" + Members.url(port),
            "--listen-peer-urls=" + peer,
            "--initial-cluster=a=" + peer + ",b=" + Members.url(Ports.free()),
            "--initial-cluster-state=auto");
    try (ServerProcess waiting =
        ServerProcess.start(Launcher.command(List.of(), flags), directory.resolve("log"))) {
      await().until(() -> waiting.log().contains("waits for all other members"));

      assertStatus(
          status(Members.url(port)), 1, "is still starting: waiting for the other members");
      assertThat(waiting.terminate()).isZero();
    }
  }

  @Test
  void serverThatAcceptsConnectionsButNeverRespondsIsReportedAfterTheTimeout() throws IOException {
    try (ServerSocket frozen = new ServerSocket(0, 10, InetAddress.getLoopbackAddress())) {
      assertStatus(
          status(
              Members.url(frozen.getLocalPort()), "--user=root:secret", "--command-timeout=100ms"),
          1,
          "didn't respond in time",
          "raise --command-timeout");
    }
  }

  @Test
  void serversOfDifferentStoresAreReported() {
    try (Server one = Embedded.overSqlite();
        Server other = Embedded.overSqlite()) {
      assertStatus(
          status(Members.url(one.port()) + "," + Members.url(other.port())),
          1,
          "serve different stores");
    }
  }

  @Test
  void membersWithDifferentSettingsAreReported() {
    try (QuorumGroup group = QuorumGroup.of(2)) {
      group.start(0);
      group
          .start(1, "--quota-backend-bytes=-1", "--quota-policy=alarm", "--history-retention=2h")
          .awaitReady();
      group.member(0).process().awaitReady();

      await()
          .untilAsserted(() ->
              assertStatus(
                  status(group.member(0), "--cluster"),
                  1,
                  "2 problems",
                  "differ in --quota-backend-bytes: ",
                  "no limit on m1",
                  "differ in --history-retention: ",
                  "none on m0"));
    }
  }

  @Test
  void userSeesOnlyReadableResourcesAndNotTheLocation() throws IOException {
    Path password = Files.writeString(directory.resolve("password"), "\uFEFFsecret\r\n");
    try (Server server =
        Embedded.overSqlite("--root-password-file=" + password, "--bcrypt-cost=4")) {
      for (String command :
          List.of(
              "put /mine/a/1 x",
              "put /theirs/a/1 x",
              "role add reader",
              "role grant-permission reader --prefix read /mine/",
              "user add bob:pw",
              "user grant-role bob reader")) {
        var _ = etcdctl(server, "root:secret", command);
      }

      assertStatus(status(server), 1, "Log in with --user");
      assertStatus(status(server, "--user=root:secret"), 0, "/theirs/", "rowan.db");
      Exec limited = status(server, "--user=bob:pw");
      assertStatus(limited, 0, "/mine/");
      assertThat(limited.output()).doesNotContain("/theirs/", "rowan.db");
    }
  }

  @Test
  void userLearnsThatUnreadableKeysAreRefusedButNotWhich() throws IOException {
    Path password = Files.writeString(directory.resolve("password"), "secret");
    try (Server server =
        Embedded.overSqlite(
            "--root-password-file=" + password,
            "--bcrypt-cost=4",
            "--quota-policy=fair",
            "--quota-limits=/theirs/=64KiB")) {
      var _ = etcdctl(server, "root:secret", "user add bob:pw");
      var _ = etcdctl(server, "root:secret", "put /theirs/a " + "x".repeat(60_000));
      var _ = etcdctl(server, "root:secret", "put /theirs/b " + "x".repeat(60_000) + " || true");
      var _ = etcdctl(server, "root:secret", "put /theirs/c " + "x".repeat(60_000) + " || true");

      Exec limited = status(server, "--user=bob:pw");

      assertStatus(limited, 1, "keys that this user may not read are refused");
      assertThat(limited.output()).doesNotContain("/theirs/");
    }
  }

  @Test
  void rootPasswordWithTrailingSpaceIsRejected() throws IOException {
    Path password = Files.writeString(directory.resolve("password"), "secret \n");

    assertThatThrownBy(() -> Embedded.overSqlite("--root-password-file=" + password))
        .hasStackTraceContaining("ends with a space");
  }

  @Test
  void rootPasswordFileIsRejectedIfRootHasNoPassword() throws IOException {
    Path password = Files.writeString(directory.resolve("password"), "secret");
    try (Server server =
        Embedded.overSqlite("--root-password-file=" + password, "--bcrypt-cost=4")) {
      for (String command :
          List.of("auth disable", "user delete root", "user add root --no-password")) {
        var _ = etcdctl(server, "root:secret", command);
      }

      assertThatThrownBy(server::restart)
          .hasStackTraceContaining("root was added with --no-password");
    }
  }

  @Test
  void rootPasswordFileProtectsQuorumAndPreservesChangedPassword() throws IOException {
    Path password = Files.writeString(directory.resolve("password"), "secret\n");
    List<Server> members =
        Embedded.quorum(3, "--root-password-file=" + password, "--bcrypt-cost=4");
    try (Server first = members.get(0);
        Server _ = members.get(1);
        Server _ = members.get(2)) {
      members.forEach(member -> assertStatus(status(member), 1, "Log in with --user"));
      var _ = etcdctl(first, "root:secret", "auth disable");
      first.restart();
      assertStatus(status(first), 1, "Log in with --user");

      Files.writeString(password, "other\n");
      first.restart();

      assertStatus(status(first, "--user=root:other"), 1, "authentication failed");
      assertThat(status(first, "--user=root:secret").output()).contains("quorum, 3 members");
    }
  }

  private static String etcdctl(Server server, String user, String command) {
    return Exec.output(
        Etcdctl.prepare(
            new ProcessBuilder(
                "sh",
                "-c",
                "etcdctl --endpoints="
                    + Members.url(server.port())
                    + " --user="
                    + user
                    + " "
                    + command)));
  }

  @Test
  void expiredCertificateIsReportedUntilItIsReplaced() throws IOException {
    Authority authority = new Authority();
    Path certificate = directory.resolve("server.pem");
    write(authority.serverUntil(Instant.now().minusSeconds(600)), certificate);
    Path ca = Files.writeString(directory.resolve("ca.pem"), authority.root().getCertificatePEM());
    String secure = "https://127.0.0.1:" + Ports.free();
    try (Server server =
        Embedded.overSqlite(
            "--listen-client-http-urls=" + secure,
            "--cert-file=" + certificate,
            "--key-file=" + certificate)) {
      assertStatus(status(server), 1, "The certificate in --cert-file expired 10 minutes ago");
      assertStatus(status(secure, "--cacert=" + ca), 1, "If a certificate has expired");

      write(authority.serverUntil(Instant.now().plus(Duration.ofDays(100))), certificate);
      assertStatus(status(server), 0, "in 99 days", "CN=server");

      Files.writeString(certificate, "");
      assertStatus(status(server), 1, "can no longer be loaded");
    }
  }

  private static void write(X509Bundle bundle, Path file) throws IOException {
    Files.writeString(file, bundle.getCertificatePathPEM() + bundle.getPrivateKeyPEM());
  }
}
