package dev.rowan.it.snapshot;

import static org.assertj.core.api.Assertions.assertThat;

import dev.rowan.harness.Ports;
import dev.rowan.it.Embedded;
import dev.rowan.it.Etcd;
import dev.rowan.it.GoProgram;
import dev.rowan.it.Server;
import dev.rowan.it.clients.Program;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;

/** Saves and restores snapshots with the same tools that an operator would use. */
final class Tools {
  private Tools() {}

  /** Runs {@code etcdctl}, asserts that it succeeds, and returns its output. */
  static String etcdctl(Server server, String... arguments) {
    List<String> all = new ArrayList<>(List.of("--endpoints=http://127.0.0.1:" + server.port()));
    all.addAll(List.of(arguments));
    return run(GoProgram.ETCDCTL, all);
  }

  private static String run(GoProgram program, List<String> arguments) {
    Program done = Program.run(program, "", arguments);
    assertThat(done.status()).as("%s\n%s", arguments, done.output()).isZero();
    return done.output();
  }

  /**
   * Runs {@code etcdctl snapshot save}, and checks the resulting file with {@code etcdutl snapshot
   * status}.
   */
  static Path save(Server server) {
    Path file = Server.newDirectory("snapshot").resolve("snapshot.db");
    etcdctl(server, "snapshot", "save", file.toString());
    run(GoProgram.ETCDUTL, List.of("snapshot", "status", file.toString()));
    return file;
  }

  /** Runs {@code etcdutl snapshot restore}. */
  static void etcdutlRestore(Path snapshot, Path data, List<String> flags) {
    List<String> restore =
        new ArrayList<>(List.of("snapshot", "restore", snapshot.toString(), "--data-dir=" + data));
    restore.addAll(flags);
    run(GoProgram.ETCDUTL, restore);
  }

  /** Runs {@code etcdutl snapshot restore}, and starts an etcd server on the restored directory. */
  static Server etcdOver(Path snapshot, String... flags) {
    Path directory = Server.newDirectory("etcd");
    int peerPort = Ports.free();
    String peerUrl = "http://127.0.0.1:" + peerPort;
    List<String> restore =
        new ArrayList<>(
            List.of(
                "--name=oracle",
                "--initial-cluster=oracle=" + peerUrl,
                "--initial-advertise-peer-urls=" + peerUrl));
    restore.addAll(List.of(flags));
    etcdutlRestore(snapshot, directory.resolve("data"), restore);
    return Etcd.over(directory, peerPort);
  }

  /** Runs {@code rowan restore}, and starts Rowan on the restored store. */
  static Server rowanOver(Path snapshot, String endpoint, String... flags) {
    return Embedded.over(restored(snapshot, endpoint, flags));
  }

  /** Runs {@code rowan restore}, and returns the endpoint. */
  static String restored(Path snapshot, String endpoint, String... flags) {
    Embedded.output(restore(snapshot, endpoint, flags));
    return endpoint;
  }

  /** Returns the command-line arguments for {@code rowan restore}. */
  static String[] restore(Path snapshot, String endpoint, String... flags) {
    return Stream.concat(
            Stream.of(
                "restore", snapshot.toString(), "--endpoint=" + endpoint, "--bump-revision=0"),
            Stream.of(flags))
        .toArray(String[]::new);
  }
}
