package dev.rowan.it.clients;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.rowan.harness.Ports;
import dev.rowan.harness.ServerProcess;
import dev.rowan.harness.Suite;
import dev.rowan.it.Client;
import dev.rowan.it.Embedded;
import dev.rowan.it.GoBinaries;
import dev.rowan.it.GoProgram;
import dev.rowan.it.Rowan;
import dev.rowan.it.Server;
import dev.rowan.it.conformance.Requests;
import dev.rowan.net.tls.Authority;
import dev.rowan.proto.etcdserverpb.Compare.CompareResult;
import dev.rowan.proto.etcdserverpb.Compare.CompareTarget;
import dev.rowan.proto.etcdserverpb.TxnRequest;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests access through kine's Go packages, which K3s uses to connect to its datastore. */
@Suite.Clients
final class K3sIT {
  @TempDir Path files;

  private static void check(String... arguments) {
    Program check = Program.run(GoProgram.KINECHECK, "", List.of(arguments));
    assertThat(check.output()).endsWith("ok\n");
  }

  @Test
  void kineClientConnectsOverHttp() {
    try (Server server = Embedded.overSqlite()) {
      check("-endpoint", "http://127.0.0.1:" + server.port());
    }
  }

  @Test
  void kineClientConnectsOverHttpsWithClientCertificate() {
    Authority authority = new Authority();
    Path ca = authority.writeRoot(files);
    List<Path> own = Authority.write(files, "server", authority.server());
    List<Path> client = Authority.write(files, "client", authority.client("k3s"));
    String url = "https://127.0.0.1:" + Ports.free();
    List<String> flags = new ArrayList<>(List.of("--client-cert-auth"));
    flags.add("--listen-client-urls=" + url);
    flags.add("--advertise-client-urls=" + url);
    flags.add("--cert-file=" + own.get(0));
    flags.add("--key-file=" + own.get(1));
    flags.add("--trusted-ca-file=" + ca);
    try (Server _ = Embedded.overSqlite(flags.toArray(String[]::new))) {
      check(
          "-endpoint",
          url,
          "-cacert",
          ca.toString(),
          "-cert",
          client.get(0).toString(),
          "-key",
          client.get(1).toString());
    }
  }

  /** Rowan replaces a stopped kine server, using the same flags and the data that kine wrote. */
  @Test
  void dataWrittenByKineIsServedByRowan() {
    int port = Ports.free();
    List<String> flags =
        List.of(
            "--endpoint=sqlite://" + files.resolve("state.db"),
            "--listen-address=127.0.0.1:" + port,
            "--metrics-bind-address=0");
    TxnRequest create =
        Requests.then(Requests.op(Requests.put("/registry/a", "one")))
            .addCompare(
                Requests.compare(CompareResult.EQUAL, CompareTarget.MOD, "/registry/a")
                    .setModRevision(0))
            .build();
    List<String> kine = new ArrayList<>(List.of(GoBinaries.path(GoProgram.KINE).toString()));
    kine.addAll(flags);
    List<String> written;
    try (ServerProcess process = ServerProcess.start(kine, files.resolve("kine.log"));
        Client client = Client.connect(port)) {
      await()
          .atMost(Duration.ofMinutes(1))
          .ignoreExceptions()
          .until(() -> client.kv().txn(create).getSucceeded());
      written = registry(client);
      process.terminate();
    }

    List<String> rowan = new ArrayList<>(List.of("kine"));
    rowan.addAll(flags);
    try (ServerProcess _ = Rowan.command(rowan).awaitReady();
        Client client = Client.connect(port)) {
      assertThat(registry(client))
          .isEqualTo(written)
          .anyMatch(found -> found.startsWith("/registry/a=one "));
    }
  }

  private static List<String> registry(Client client) {
    return client
        .kv()
        .range(Requests.range("/registry/", "/registry0").build())
        .getKvsList()
        .stream()
        .map(found ->
            found.getKey().toStringUtf8()
                + "="
                + found.getValue().toStringUtf8()
                + " "
                + found.getModRevision())
        .toList();
  }

  @Test
  void kineClientConnectsOverUnixSocket() {
    String url = "unix://" + files.resolve("s");
    try (Server _ = Embedded.overSqlite("--listen-client-urls=" + url)) {
      check("-endpoint", url);
    }
  }
}
