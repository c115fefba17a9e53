package dev.rowan.it.console;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import dev.rowan.harness.PostgresServer;
import dev.rowan.harness.Suite;
import dev.rowan.it.Client;
import dev.rowan.it.Embedded;
import dev.rowan.it.Members;
import dev.rowan.it.Scrape;
import dev.rowan.it.Server;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.Statement;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

/** Tests the console's Store view in each mode, with and without problems. */
@Suite.Clients
class ConsoleStoreIT extends OpenConsole {
  @Test
  void healthyStoreSaysSoAndKeepsItsFiguresCurrent() {
    open("");
    awaitText("#problems", "No problems found.");
    awaitText("#figures", "of 2 GiB (0%)");
    awaitText("#age", "as of ");

    shop.put("/later/key", "");

    awaitText("main", "/later/");
  }

  @Test
  void instancesAreListedAndTheLossOfTheirDatabaseIsNoticed() throws Exception {
    String database = PostgresServer.shared().newDatabase();
    try (Server first = Embedded.over(database, "--enable-console", "--name=first");
        Server _ = Embedded.over(database, "--name=second");
        Visit _ = open(first, "");
        Connection locker = PostgresServer.connect(database);
        Statement statement = locker.createStatement()) {
      awaitText("#servers", "Instances", "first, leader", "second, running", "postgres://");
      awaitText("#server", "first · PostgreSQL, 2 instances");
      awaitText("#problems", "No problems found.");

      locker.setAutoCommit(false);
      statement.execute("LOCK TABLE head");
      awaitText("#server", "problem");
      assertThat(browser.text("#problems")).contains("database").doesNotContain("No problems");

      locker.rollback();
      awaitText("#problems", "No problems found.");
      awaitText("main", "What fills the store");
    }
  }

  @Test
  void prefixThatExhaustedQuotaIsShownOnStorePage() {
    try (Server own =
            Embedded.overSqlite(
                "--enable-console",
                "--quota-policy=fair",
                "--quota-backend-bytes=4MiB",
                "--quota-limits=/tenant/=1MiB");
        Client client = own.client()) {
      SampleObjects flood = new SampleObjects(client);
      assertThatThrownBy(() ->
              IntStream.range(0, 500)
                  .forEach(i -> flood.put("/registry/events/shop/" + i, "x".repeat(20_000))))
          .hasMessageContaining("has filled the store");

      try (Visit _ = open(own, "")) {
        awaitText(
            "main",
            "Writes to /registry/events/shop/ are refused",
            "Grows fastest",
            "full in",
            "/tenant/");
      }
      assertThat(
              Scrape.of(own.port())
                  .value("rowan_quota_refused_owners{owner=\"/registry/events/shop/\"}"))
          .isEqualTo(1);
    }
  }

  @Test
  void backupStatusAndFailureAreShownOnStorePage() throws IOException {
    Path archive = Server.newDirectory("archive");
    try (Server own =
        Embedded.overSqlite(
            "--enable-console", "--backup-url=file://" + archive, "--backup-interval=100ms")) {
      await()
          .until(() ->
              Scrape.of(own.port()).value("rowan_backup_last_good_drill_timestamp_seconds") > 0);
      Files.move(archive, Path.of(archive + "-unmounted"));
      try (Client client = own.client()) {
        new SampleObjects(client).put("/lost", "");
      }
      await()
          .until(() -> Scrape.of(own.port()).value("rowan_backup_failing{task=\"segment\"}") > 0);

      try (Visit _ = open(own, "")) {
        awaitText("#figures", "Backup saved", "Restorable from", "Test restore passed");
        awaitText("#problems", "The backup is failing in these tasks: segment");
        awaitText("#server", "default · one file", "1 problem");
        assertThat(browser.text("#figures")).doesNotContain("Not yet");
      }
    }
  }

  @Test
  void unwritableArchiveIsNotShownAsSavedBackup() throws IOException {
    Path file = Files.createFile(Server.newDirectory("archive").resolve("file"));
    try (Server own =
        Embedded.overSqlite(
            "--enable-console", "--begin-empty", "--backup-url=file://" + file + "/archive")) {
      await()
          .until(() -> Scrape.of(own.port()).value("rowan_backup_failing{task=\"snapshot\"}") > 0);

      try (Visit _ = open(own, "")) {
        awaitText("#figures", "Not written by this server yet", "rowan backup list");
        awaitText("#problems", "The backup is failing");
      }
    }
  }

  @Test
  void mirrorShowsItsLagEvenWhileSourceIsDown() {
    Server source = Embedded.overSqlite();
    String url = Members.url(source.port());
    try (Server mirror = Embedded.overSqlite("--enable-console", "--follow=" + url)) {
      source.close();
      await().until(() -> Scrape.of(mirror.port()).value("rowan_follow_lag_seconds") > 5);

      try (Visit _ = open(mirror, "")) {
        awaitText("main", url, "Mirror’s lag", "has not caught up");
      }
    }
  }

  @Test
  void storePageShowsRolesOfMembersAndWhichOneIsDown() {
    List<Server> members = Embedded.quorum(3, "--enable-console");
    try (Client client = members.getFirst().client()) {
      members.getLast().close();
      // The stopped member may have been the leader. A write succeeds once there is a new one.
      await().ignoreExceptions().untilAsserted(() -> new SampleObjects(client).put("/key", ""));

      try (Visit _ = open(members.getFirst(), "")) {
        awaitText(
            "#servers", "Members", "m0, ", "m1, ", ", leader", ", follower", "m2, unreachable");
        awaitText("#problems", "m2");
      }
    } finally {
      members.forEach(Server::close);
    }
  }
}
