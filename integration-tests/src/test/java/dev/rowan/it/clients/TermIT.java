package dev.rowan.it.clients;

import static org.assertj.core.api.Assertions.assertThat;

import dev.rowan.harness.Directories;
import dev.rowan.harness.Ports;
import dev.rowan.harness.PostgresServer;
import dev.rowan.harness.ServerProcess;
import dev.rowan.harness.Suite;
import dev.rowan.it.Client;
import dev.rowan.it.Members;
import dev.rowan.it.Rowan;
import dev.rowan.it.Server;
import dev.rowan.it.conformance.Requests;
import dev.rowan.proto.etcdserverpb.ResponseHeader;
import dev.rowan.proto.etcdserverpb.StatusRequest;
import dev.rowan.proto.etcdserverpb.StatusResponse;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** C-6: under one cluster ID, no server reports a lower term than a client has already seen. */
@Suite.Clients
final class TermIT {
  private final Path directory = Server.newDirectory("term");
  private final Path file = directory.resolve("data/rowan.db");
  private final int port = Ports.free();
  private ResponseHeader seen = ResponseHeader.getDefaultInstance();

  /** Checks the headers of a read that waits for no other instance, of a status and of a write. */
  private long check(Server server) {
    try (Client client = server.client()) {
      check(client.kv().range(Requests.get("a").setSerializable(true).build()).getHeader());
      StatusResponse status = client.maintenance().status(StatusRequest.getDefaultInstance());
      assertThat(status.getRaftTerm()).isEqualTo(check(status.getHeader()));
      return check(client.kv().put(Requests.put("a", "1").build()).getHeader());
    }
  }

  private long check(ResponseHeader header) {
    assertThat(seen.getClusterId()).isIn(0L, header.getClusterId());
    assertThat(header.getRaftTerm()).isGreaterThanOrEqualTo(seen.getRaftTerm());
    seen = header;
    return header.getRaftTerm();
  }

  /** Starts a server on the test's file, checks its term, and stops it. */
  private long serve(String... flags) {
    Server server = Rowan.member(directory, port, flags);
    try (ServerProcess process = server.process().awaitReady()) {
      long term = check(server);
      assertThat(process.terminate()).isZero();
      return term;
    }
  }

  private static void run(String... arguments) {
    try (ServerProcess command = Rowan.command(List.of(arguments))) {
      assertThat(command.awaitExit()).as(command.log()).isZero();
    }
  }

  @Test
  void allInstancesOfADatabaseReportTheSameTerm() {
    String endpoint = PostgresServer.shared().newDatabase();
    try (Server first = Rowan.over(endpoint);
        Server second = Rowan.over(endpoint)) {
      check(second);
      check(first);
      first.restart();
      check(first);
      assertThat(check(second)).isEqualTo(2);
    }
  }

  @Test
  void termContinuesWhenASingleServerBecomesAQuorum() {
    assertThat(List.of(serve(), serve(), serve())).containsExactly(2L, 3L, 4L);
    int peer = Ports.free();

    long term = serve(Members.flags("a", peer, "a=" + Members.url(peer)).toArray(String[]::new));

    assertThat(term).isGreaterThan(4);
  }

  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  void termOfARestoredFileIsRaisedByTheLocalRecordOrABump(boolean keepsRecord) throws IOException {
    serve();
    Path copy = Files.copy(file, directory.resolve("copy"));
    serve();
    serve();
    Files.copy(copy, file, StandardCopyOption.REPLACE_EXISTING);
    if (!keepsRecord) {
      Files.delete(Path.of(file + "-served"));
      run("bump", "--endpoint=sqlite://" + file);
    }

    assertThat(serve()).isLessThan(serve());
  }

  @Test
  void termContinuesWhenAQuorumIsRestoredWithTheSameMembers() {
    int peer = Ports.free();
    String cluster = "a=" + Members.url(peer);
    String[] flags = Members.flags("a", peer, cluster).toArray(String[]::new);
    serve(flags);
    serve(flags);
    String snapshot = directory.resolve("snapshot.db").toString();
    run("export", snapshot, "--endpoint=sqlite://" + file);
    Directories.delete(file.getParent());

    run(
        "restore",
        snapshot,
        "--data-dir=" + file.getParent(),
        "--name=a",
        "--initial-cluster=" + cluster,
        "--initial-advertise-peer-urls=" + Members.url(peer));

    serve(flags);
  }
}
