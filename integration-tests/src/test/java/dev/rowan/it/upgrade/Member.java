package dev.rowan.it.upgrade;

import static org.assertj.core.api.Assertions.assertThat;

import dev.rowan.harness.Ports;
import dev.rowan.harness.ServerProcess;
import dev.rowan.it.Client;
import dev.rowan.it.Server;
import dev.rowan.proto.etcdserverpb.StatusRequest;
import dev.rowan.proto.etcdserverpb.StatusResponse;
import java.io.File;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * A quorum member or an instance that keeps its data, ports and flags when it is restarted with
 * another version.
 */
final class Member implements AutoCloseable {
  private final String name;
  private final int port = Ports.free();
  private final String peerUrl;
  private final Path directory = Server.newDirectory("upgrade");
  private final List<String> flags = new ArrayList<>();
  private @Nullable Server server;

  private Member(String name, String scheme) {
    this.name = name;
    this.peerUrl = scheme + "://127.0.0.1:" + Ports.free();
    String clientUrl = "http://127.0.0.1:" + port;
    configure(
        List.of(
            "--name=" + name,
            "--listen-client-urls=" + clientUrl,
            "--advertise-client-urls=" + clientUrl));
  }

  static Member ofQuorum(String name, String scheme) {
    var member = new Member(name, scheme);
    member.configure(
        List.of(
            "--data-dir=" + member.directory.resolve("data"),
            "--listen-peer-urls=" + member.peerUrl,
            "--initial-advertise-peer-urls=" + member.peerUrl));
    return member;
  }

  static Member ofDatabase(String name, String endpoint) {
    var instance = new Member(name, "http");
    instance.configure(List.of("--endpoint=" + endpoint, "--state-dir=" + instance.directory));
    return instance;
  }

  String name() {
    return name;
  }

  int port() {
    return port;
  }

  String peerUrl() {
    return peerUrl;
  }

  /** Adds flags that apply whenever the member is started from now on. */
  void configure(List<String> more) {
    flags.addAll(more);
  }

  /** Starts the given version, and returns without waiting for the member to be ready. */
  ServerProcess start(Version version) {
    ServerProcess process =
        ServerProcess.start(version.command(directory, flags), directory.resolve("log"));
    server = new Server(name, process, port, directory);
    return process;
  }

  ServerProcess process() {
    return Objects.requireNonNull(server).process();
  }

  /** Stops the member gracefully, as a service manager would. */
  void stop() {
    assertThat(process().terminate()).as(process().log()).isZero();
  }

  /** Returns whether the first segment file of the Raft log still exists. */
  boolean hasFirstLogFile() {
    File[] groups = directory.resolve("data/raft/log").toFile().listFiles(File::isDirectory);
    return Stream.of(groups)
        .flatMap(group -> Stream.of(new File(group, "current").list()))
        .anyMatch(file -> file.matches("log_(inprogress_[01]|[01]-\\d+)"));
  }

  Client client() {
    return Client.connect(port);
  }

  StatusResponse status() {
    try (Client client = client()) {
      return client.maintenance().status(StatusRequest.getDefaultInstance());
    }
  }

  long id() {
    return status().getHeader().getMemberId();
  }

  @Override
  public void close() {
    if (server != null) {
      server.close();
    }
  }
}
