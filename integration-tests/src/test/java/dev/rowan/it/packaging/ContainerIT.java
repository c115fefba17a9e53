package dev.rowan.it.packaging;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.google.errorprone.annotations.CanIgnoreReturnValue;
import dev.rowan.harness.Exec;
import dev.rowan.harness.Suite;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/**
 * Runs the image under Podman and runc, with a read-only root, a memory limit and no network. The
 * test prints the commands that it runs, with their output.
 */
@Suite.Packages
final class ContainerIT {
  private static final String NAME = "rowan";

  private static Path storage = Path.of("");
  private static String image = "";

  @TempDir Path volume;

  @BeforeAll
  static void load() throws IOException {
    // The path is short, because Podman creates unix sockets in it.
    storage = Files.createTempDirectory(Path.of("/tmp"), "pm");
    String loaded = podman("load", "--quiet", "--input=" + Packages.image()).strip();
    image = loaded.substring(loaded.lastIndexOf(' ') + 1);
  }

  @AfterEach
  void removeContainer() {
    podman("rm", "--all", "--force", "--time=0");
  }

  @AfterAll
  static void deleteStorage() throws IOException {
    var _ = Exec.run("umount", storage.resolve("root/overlay").toString());
    Packages.delete(storage);
  }

  private static Exec exec(String... arguments) {
    return Exec.run(
        Stream.concat(
                Stream.of(
                    "podman",
                    "--root=" + storage.resolve("root"),
                    "--runroot=" + storage.resolve("run"),
                    "--tmpdir=" + storage.resolve("tmp"),
                    "--runtime=runc",
                    "--cgroup-manager=cgroupfs",
                    "--events-backend=none"),
                Stream.of(arguments))
            .toArray(String[]::new));
  }

  @CanIgnoreReturnValue
  private static String podman(String... arguments) {
    Exec result = exec(arguments);
    System.out.println("$ podman " + String.join(" ", arguments) + "\n" + result.output());
    assertThat(result.status()).as(result.output()).isZero();
    return result.output();
  }

  private void start(String memory, String user) {
    podman(
        "run",
        "--detach",
        "--name=" + NAME,
        "--read-only",
        "--read-only-tmpfs=false",
        "--memory=" + memory,
        "--user=" + user,
        "--cap-drop=all",
        "--network=none",
        "--log-driver=k8s-file",
        // Podman's default ulimits may exceed what the build machine allows.
        "--ulimit=nofile=4096",
        "--ulimit=nproc=4096",
        "--volume=" + volume + ":/var/lib/rowan:U",
        image);
    await()
        .atMost(Duration.ofMinutes(2))
        .until(() -> exec("logs", NAME).output().contains("ready to serve"));
  }

  private static String etcdctl(String command) {
    return podman(
        "exec", NAME, "sh", "-c", "etcdctl --command-timeout=30s --dial-timeout=30s " + command);
  }

  /**
   * The second case uses an arbitrary user ID that isn't defined in the image, as OpenShift does.
   */
  @ParameterizedTest
  @CsvSource({"256m, 65532, small", "1g, 1000680000, default"})
  void dataSurvivesReplacementOfContainer(String memory, String user, String profile) {
    start(memory, user);
    assertThat(podman("logs", NAME))
        .contains("\"profile\":\"" + profile + "\"")
        .doesNotContain("\"level\":\"error\"");
    assertThat(exec("exec", NAME, "touch", "/db/file").output()).containsIgnoringCase("read-only");
    etcdctl("put greeting hello");
    assertThat(podman("exec", NAME, "rowan", "status")).contains("No problems found.");

    podman("stop", "--time=60", NAME);
    assertThat(podman("inspect", "--format={{.State.ExitCode}}", NAME)).isEqualTo("0\n");
    podman("rm", NAME);
    start(memory, user);

    assertThat(etcdctl("get greeting")).isEqualTo("greeting\nhello\n");
  }

  @ParameterizedTest
  @CsvSource({"128m, separate container", "192m, No problems found."})
  void commandInSmallContainerDoesNotGetTheServerKilled(String memory, String output) {
    start(memory, "65532");
    etcdctl("put greeting hello");

    assertThat(exec("exec", NAME, "rowan", "status").output()).contains(output);

    assertThat(etcdctl("get greeting")).isEqualTo("greeting\nhello\n");
  }
}
