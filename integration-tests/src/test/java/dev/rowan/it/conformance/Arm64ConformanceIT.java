package dev.rowan.it.conformance;

import com.google.protobuf.ByteString;
import dev.rowan.harness.DebianSystem;
import dev.rowan.harness.Ports;
import dev.rowan.harness.ServerProcess;
import dev.rowan.harness.Suite;
import dev.rowan.it.Client;
import dev.rowan.it.Members;
import dev.rowan.it.Server;
import dev.rowan.proto.etcdserverpb.RangeRequest;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;

/**
 * Runs the conformance cases against Rowan on an arm64 JVM under qemu-user, with the arm64 builds
 * of SQLite and of Netty's epoll transport.
 */
@Suite.Packages
final class Arm64ConformanceIT extends ConformanceContract {
  private static final Path DIST = Path.of("../shim/target/dist").toAbsolutePath();

  @Override
  protected Server startSubject(String... flags) {
    Path system = DebianSystem.withArm64Java();
    Path directory = Server.newDirectory("arm64");
    int port = Ports.free();
    List<String> command =
        new ArrayList<>(
            List.of(
                "qemu-aarch64-static",
                "-L",
                system.toString(),
                system.resolve("usr/lib/jvm/java-25-openjdk-arm64/bin/java").toString(),
                "@" + DIST.resolve("jvm.options"),
                "-XX:TieredStopAtLevel=1",
                "-Dorg.sqlite.lib.path=" + DIST.resolve("native/org/sqlite/native/Linux/aarch64"),
                "-Djava.library.path=" + DIST.resolve("native/META-INF/native"),
                "-cp",
                DIST.resolve("rowan.jar").toString(),
                "dev.rowan.cli.Main",
                "--data-dir=" + directory.resolve("data"),
                "--listen-client-urls=" + Members.url(port),
                "--advertise-client-urls=" + Members.url(port)));
    command.addAll(List.of(flags));
    var server =
        new Server(
            "arm64",
            ServerProcess.start(command, directory.resolve("log")).awaitReady(),
            port,
            directory);
    awaitFirstResponse(server);
    return server;
  }

  /** The first call loads gRPC's classes, which can exceed a call's deadline under emulation. */
  private static void awaitFirstResponse(Server server) {
    try (Client client = server.client()) {
      var _ =
          client
              .kv()
              .withWaitForReady()
              .withDeadlineAfter(Duration.ofMinutes(3))
              .range(RangeRequest.newBuilder().setKey(ByteString.copyFromUtf8("a")).build());
    }
  }

  /** Returns false, because each startup takes about a minute under emulation. */
  @Override
  protected boolean withFreshStores() {
    return false;
  }
}
