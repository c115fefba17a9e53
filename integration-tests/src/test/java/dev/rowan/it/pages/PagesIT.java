package dev.rowan.it.pages;

import static org.assertj.core.api.Assertions.assertThat;

import dev.rowan.harness.PostgresServer;
import dev.rowan.harness.Suite;
import dev.rowan.it.Client;
import dev.rowan.it.Embedded;
import dev.rowan.it.Etcd;
import dev.rowan.it.GoBinaries;
import dev.rowan.it.GoProgram;
import dev.rowan.it.Rowan;
import dev.rowan.it.Server;
import dev.rowan.it.conformance.Requests;
import dev.rowan.proto.etcdserverpb.DeleteRangeRequest;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.ResultSet;
import java.sql.Statement;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/**
 * Runs the code blocks marked {@code sh} in the README and the documentation. The blocks of a page
 * run in order in one shell, in a new directory and on free ports. Blocks marked {@code shell} are
 * not run, because they need root, a service or another machine.
 */
@Suite.Clients
class PagesIT {
  private static final Path ROOT = Path.of("..").toAbsolutePath().normalize();
  private static final Pattern BLOCK = Pattern.compile("(?ms)^ *```sh\n(.*?)^ *```$");
  private static final Pattern MARK = Pattern.compile("(?m)^ *```(\\w*)$");
  private static final Set<String> MARKS =
      Set.of("", "sh", "shell", "console", "yaml", "xml", "java", "kotlin", "sql");

  /** The pages whose commands this class runs. */
  private static final Set<String> TESTED_PAGES =
      Set.of(
          "README.md",
          "docs/history.md",
          "docs/many-clusters.md",
          "docs/migrate.md",
          "docs/quorum.md",
          "docs/security.md",
          "docs/start.md",
          "docs/troubleshooting.md");

  /** The commands that Kamaji runs for each tenant, followed by the tenants' own requests. */
  private static final String TENANTS =
      """

      for tenant in blue green; do
        etcdctl user add $tenant --no-password
        etcdctl role add $tenant
        etcdctl user grant-role $tenant $tenant
        etcdctl role grant-permission $tenant --prefix=true readwrite /$tenant/
      done
      as() {
        tenant=$1
        shift
        ETCDCTL_CERT=$tenant.crt ETCDCTL_KEY=$tenant.key etcdctl "$@"
      }
      as blue put /blue/registry/secrets/a hidden
      echo "blue reads: $(as blue get --prefix /blue/ --print-value-only)"
      echo "green reads: $(as green get --prefix /blue/ --print-value-only 2>&1)"
      """;

  private static String blocks(String page) throws IOException {
    return String.join(
        "\n",
        BLOCK
            .matcher(Files.readString(ROOT.resolve(page)))
            .results()
            .map(block -> block.group(1))
            .toList());
  }

  @Test
  void everyDocumentationPageWithShellCommandsIsTested() throws IOException {
    Set<String> withCommands = new TreeSet<>();
    List<Path> pages = new ArrayList<>(List.of(ROOT.resolve("README.md")));
    try (Stream<Path> files = Files.walk(ROOT.resolve("docs"))) {
      files.filter(file -> file.toString().endsWith(".md")).forEach(pages::add);
    }
    for (Path page : pages) {
      String name = ROOT.relativize(page).toString();
      assertThat(MARK.matcher(Files.readString(page)).results().map(mark -> mark.group(1)))
          .as(name)
          .isSubsetOf(MARKS);
      if (!blocks(name).isEmpty()) {
        withCommands.add(name);
      }
    }

    assertThat(withCommands).isEqualTo(TESTED_PAGES);
  }

  /**
   * The README starts a server in one terminal, and runs client commands in another. Those commands
   * must succeed.
   */
  @Test
  void readmeCommandStartsServer() throws Exception {
    try (PageShell shell = new PageShell("readme")) {
      assertThat(blocks("README.md")).isEqualTo("./rowan\n");
      String printed =
          shell.run(
              """
              ./rowan &
              until etcdctl endpoint health; do sleep 1; done
              etcdctl put greeting hello
              etcdctl get greeting
              etcdctl del greeting
              ./rowan undelete greeting --write
              echo "restored: $(etcdctl get greeting --print-value-only)"
              ./rowan status
              curl --silent --fail http://127.0.0.1:2379/health
              """);

      assertThat(printed)
          .contains(
              "ready to serve client requests",
              "OK\ngreeting\nhello\n",
              "restored: hello",
              "No problems found.",
              "\"health\":\"true\"");
      assertThat(shell.directory().resolve("default.rowan/rowan.db")).exists();
    }
  }

  @Test
  void documentedHistoryCommandsSucceed() throws Exception {
    try (PageShell shell = new PageShell("history")) {
      String printed =
          shell.run(
              blocks("docs/history.md").strip()
                  + """
                   &
                  until etcdctl endpoint health; do sleep 1; done
                  etcdctl put greeting hello
                  etcdctl put greeting goodbye
                  etcdctl compact 3 --physical
                  ./rowan show greeting --at 2
                  """);

      assertThat(printed).endsWith("hello\n");
    }
  }

  @Test
  void documentedQuorumCommandsSucceed() throws Exception {
    try (PageShell shell = new PageShell("quorum")) {
      String printed = shell.run(blocks("docs/quorum.md"));

      assertThat(printed).contains("IS LEADER", "OK\n");
    }
  }

  @Test
  void documentedMigrationCommandsSucceed() throws Exception {
    try (Server etcd = Etcd.start();
        PageShell shell = new PageShell("migrate", etcd)) {
      put(etcd, "/registry/a", "/registry/b");
      String printed = shell.run(blocks("docs/migrate.md"));

      assertThat(printed).contains("\"Count\" : 2");
      assertThat(shell.directory().resolve("default.etcd/member/snap/db")).exists();
    }
  }

  /** Starts the server of the first page, loses its data, and follows the page on restoring. */
  @Test
  void securedStoreIsBackedUpAndRestored() throws Exception {
    String serve =
        blockBelow("docs/start.md", "Without systemd").replace("0.0.0.0", "127.0.0.1").strip()
            + " &\n";
    String restore =
        prompted("docs/restore.md", "rowan restore")
            .replace("s3://backups/prod", "file://$PWD/backups/rowan");
    try (PageShell shell = new PageShell("start")) {
      String printed =
          shell.run(
              createCertificates()
                  + prompted("docs/start.md", "export")
                  + serve
                  + """
                  until rowan status | grep 'Backup  *saved'; do sleep 1; done
                  etcdctl put greeting hello
                  kill $! && wait $!
                  mkdir lost && mv default.rowan/rowan.db lost
                  """
                  + restore
                  + serve
                  + """
                  until rowan status | grep 'Backup  *saved'; do sleep 1; done
                  rowan status
                  etcdctl get greeting
                  """);

      assertThat(printed)
          .contains("restored the state of", "No problems found.", "greeting\nhello\n");
    }
  }

  /** Returns the first command that follows a prompt and starts with the given words. */
  private static String prompted(String page, String words) throws IOException {
    return Files.readAllLines(ROOT.resolve(page)).stream()
            .map(String::strip)
            .filter(line -> line.startsWith("$ " + words))
            .findFirst()
            .orElseThrow()
            .substring(2)
        + "\n";
  }

  @Test
  void helmChartRestoreScriptAlwaysPreservesOldData() throws Exception {
    Matcher script =
        Pattern.compile("(?s)sh -c '(rowan restore .*?)'")
            .matcher(Files.readString(ROOT.resolve("docs/restore.md")));
    assertThat(script.find()).isTrue();
    String restore =
        "./"
            + script
                .group(1)
                .replace("CLUSTER", "rowan-0=http://127.0.0.1:2380")
                .replace("NUMBER", "1000");
    try (Server server = Rowan.overSqlite();
        PageShell shell = new PageShell("chart", server)) {
      String printed =
          shell.run(
              """
              mkdir data && echo old > data/marker
              etcdctl snapshot save whole.snapshot
              head -c 10000 whole.snapshot > copy.snapshot
              %1$s || echo "refused, and data is $(cat data/marker)"
              cp whole.snapshot copy.snapshot
              %1$s
              """
                  .formatted(restore));

      assertThat(printed).contains("refused, and data is old");
      assertThat(shell.directory().resolve("data/rowan.db")).exists();
      assertThat(shell.directory().resolve("before-TOKEN/marker")).hasContent("old");
    }
  }

  @Test
  void documentedSecurityCommandsSucceed() throws Exception {
    try (Server server = Rowan.overSqlite();
        PageShell shell = new PageShell("security", server)) {
      put(server, "/config/a");
      String printed = shell.run(blocks("docs/security.md"));
      assertThat(printed).contains("Authentication Enabled").endsWith("/config/a\nvalue\n");
    }
  }

  /** Returns the first code block below a heading. */
  private static String blockBelow(String page, String heading) throws IOException {
    String text = Files.readString(ROOT.resolve(page));
    Matcher block = Pattern.compile("(?ms)^```\\w+\n(.*?)^```$").matcher(text);
    assertThat(block.find(text.indexOf("# " + heading + "\n"))).isTrue();
    return block.group(1);
  }

  private static String createCertificates() throws IOException {
    return blockBelow("docs/start.md", "Create certificates");
  }

  /** kinecheck connects with kine's packages, as K3s does, using the settings in K3s' recipe. */
  @Test
  void k3sConnectsWithTheDocumentedCertificatesAndNobodyElseDoes() throws Exception {
    String k3s =
        blockBelow("docs/systems/k3s.md", "K3s")
            .replace("/etc/rancher/k3s/rowan/", "")
            .replace("datastore-cafile:", "-cacert")
            .replaceAll("datastore-(endpoint|cert|key)(file)?:", "-$1")
            .replace('\n', ' ');
    try (PageShell shell = new PageShell("k3s")) {
      String printed =
          shell.run(
              createCertificates()
                  + blockBelow("docs/security.md", "TLS").replace("0.0.0.0", "127.0.0.1").strip()
                  + """
                   &
                  export ETCDCTL_ENDPOINTS=https://127.0.0.1:2379 ETCDCTL_CACERT=ca.crt
                  until etcdctl --cert client.crt --key client.key endpoint health; do sleep 1; done
                  %s %s
                  openssl verify -x509_strict -CAfile ca.crt server.crt client.crt
                  etcdctl get a || echo "refused without a certificate"
                  etcdctl --cert member.crt --key member.key get a || echo "refused as a member"
                  """
                      .formatted(GoBinaries.path(GoProgram.KINECHECK), k3s));
      assertThat(printed).contains("ok\n", "refused without a certificate", "refused as a member");
      assertThat(printed).as("Python checks strictly").contains("server.crt: OK", "client.crt: OK");
    }
  }

  @Test
  void kamajiTenantCannotReadAnotherTenantsKeys() throws Exception {
    try (PageShell shell = new PageShell("kamaji")) {
      String certificates =
          createCertificates() + "for user in blue green; do issue $user ca; done\n";
      String commands = blockBelow("docs/many-clusters.md", "Set up the store");
      String printed = shell.run(certificates + commands + TENANTS);

      // The documented command must set these flags, because nothing else compacts the store and
      // all tenants share the quota.
      assertThat(commands).contains("--auto-compaction-retention 5m", "--quota-backend-bytes");
      assertThat(printed)
          .contains("Authentication Enabled", "blue reads: hidden\n")
          .containsPattern("(?s)green reads: .*permission denied");
    }
  }

  /** The test plays kube-apiserver's part, and then damages the cluster after its backup. */
  @Test
  void oneOfManyClustersIsAddedCappedRestoredMovedAndDeleted() throws Exception {
    try (PageShell shell = new PageShell("many-clusters")) {
      String commands =
          blocks("docs/many-clusters.md")
              .replace(
                  "rowan limit /blue/ 1GiB",
                  "etcdctl put /blue/pods/a good\netcdctl put /green/pods/a other\nrowan limit /blue/ 1GiB")
              .replace(
                  "rowan sync /blue/ --from blue.db\n",
                  "etcdctl put /blue/pods/a bad\nrowan sync /blue/ --from blue.db\n")
              .replace(
                  "etcdctl del --prefix /blue/",
                  "etcdctl get --prefix /\netcdctl del --prefix /blue/");
      String printed = shell.run(createCertificates() + commands + "\netcdctl get --prefix /");

      assertThat(printed)
          .contains(
              "1 GiB  /blue/",
              "verified that /blue/ equals",
              "/blue/pods/a\ngood\n",
              "Erased the history of /blue/")
          .endsWith("/green/pods/a\nother\n");
      assertThat(shell.directory().resolve("blue.rowan/rowan.db")).exists();
    }
  }

  @Test
  void documentedQueriesFindTheCurrentKeysAndTheLargestResources() throws Exception {
    String database = PostgresServer.shared().newDatabase();
    try (Server server = Embedded.over(database);
        Client client = server.client()) {
      put(
          server,
          "/registry/pods/a/x",
          "/registry/pods/a/y",
          "/registry/pods/a/x",
          "/registry/secrets/a/x",
          "/registry/secrets/a/gone");
      var _ =
          client
              .kv()
              .deleteRange(
                  DeleteRangeRequest.newBuilder()
                      .setKey(Requests.bytes("/registry/secrets/a/gone"))
                      .build());
    }
    List<String> rows = new ArrayList<>();
    Matcher queries =
        Pattern.compile("(?ms)^```sql\n(.*?)^```$")
            .matcher(Files.readString(ROOT.resolve("docs/databases.md")));
    try (Connection connection = PostgresServer.connect(database);
        Statement statement = connection.createStatement()) {
      while (queries.find()) {
        ResultSet result = statement.executeQuery(queries.group(1));
        while (result.next()) {
          rows.add(result.getString(1) + " " + result.getLong(2) + " " + result.getLong(3));
        }
      }
    }

    assertThat(rows)
        .containsExactly(
            "/registry/pods/a/x 4 5",
            "/registry/pods/a/y 3 5",
            "/registry/secrets/a/x 5 5",
            "/registry/pods/ 3 15",
            "/registry/secrets/ 3 10");
  }

  @Test
  void documentedTroubleshootingCommandsSucceed() throws Exception {
    try (Server server = Rowan.overSqlite();
        PageShell shell = new PageShell("troubleshooting", server)) {
      put(server, "a", "b");
      String printed = shell.run(blocks("docs/troubleshooting.md"));

      assertThat(printed).contains("compacted revision 3");
    }
  }

  private static void put(Server server, String... keys) {
    try (Client client = server.client()) {
      for (String key : keys) {
        var _ = client.kv().put(Requests.put(key, "value").build());
      }
    }
  }
}
