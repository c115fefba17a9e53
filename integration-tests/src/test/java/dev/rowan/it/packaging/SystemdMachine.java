package dev.rowan.it.packaging;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.google.errorprone.annotations.CanIgnoreReturnValue;
import dev.rowan.harness.DebianSystem;
import dev.rowan.harness.Exec;
import dev.rowan.harness.ServerProcess;
import dev.rowan.it.GoBinaries;
import dev.rowan.it.GoProgram;
import dev.rowan.it.Server;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;

/**
 * A Debian system that boots under systemd-nspawn, with a network of its own. Its changes are
 * discarded when it is closed. Not thread-safe.
 */
final class SystemdMachine implements AutoCloseable {
  private final Path root;
  private final List<String> command;
  private ServerProcess nspawn;

  /**
   * @param files the files to put into root's home directory
   */
  SystemdMachine(Path... files) throws IOException {
    Path directory = Server.newDirectory("systemd");
    root = directory.resolve("root");
    var _ = Exec.output("cp", "-a", DebianSystem.withSystemd().toString(), root.toString());
    for (Path file : files) {
      Files.copy(file, root.resolve("root").resolve(file.getFileName()));
    }
    Files.copy(GoBinaries.path(GoProgram.ETCDCTL), root.resolve("usr/local/bin/etcdctl"));
    command =
        List.of(
            "systemd-nspawn",
            "--boot",
            "--directory=" + root,
            "--machine=" + directory.getFileName(),
            "--private-network",
            "--register=no",
            "--keep-unit",
            "--console=pipe");
    nspawn = boot();
  }

  private ServerProcess boot() {
    nspawn = ServerProcess.start(command, root.resolveSibling("log"));
    await()
        .atMost(Duration.ofMinutes(2))
        .ignoreExceptions()
        .until(() -> exec("systemctl is-system-running").output().matches("(running|degraded)\n"));
    return nspawn;
  }

  void reboot() {
    var _ = nspawn.terminate();
    nspawn = boot();
  }

  /** Runs a script as root, prints it with its output as a transcript, and returns the output. */
  @CanIgnoreReturnValue
  String run(String script) {
    Exec result = exec(script);
    System.out.println(script.strip().replaceAll("(?m)^", "\\$ ") + "\n" + result.output());
    assertThat(result.status())
        .as(() -> script + result.output() + exec("journalctl -u rowan -n 40").output())
        .isZero();
    return result.output();
  }

  Exec exec(String script) {
    long init =
        ProcessHandle.of(nspawn.pid()).orElseThrow().children().findFirst().orElseThrow().pid();
    return Exec.run(
        "nsenter",
        "--target=" + init,
        "--all",
        "env",
        "-i",
        "HOME=/root",
        "PATH=/usr/local/bin:/usr/bin:/usr/sbin",
        "ETCDCTL_COMMAND_TIMEOUT=30s",
        "ETCDCTL_DIAL_TIMEOUT=30s",
        "bash",
        "-ec",
        "cd; [ ! -e env ] || . ./env\n" + script);
  }

  @Override
  public void close() throws IOException {
    var _ = nspawn.terminate();
    Packages.delete(root);
  }
}
