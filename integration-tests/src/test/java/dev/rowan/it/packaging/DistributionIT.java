package dev.rowan.it.packaging;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import dev.rowan.cli.NotifySocket;
import dev.rowan.harness.DebianPackages;
import dev.rowan.harness.Ports;
import dev.rowan.harness.ServerProcess;
import dev.rowan.harness.Suite;
import dev.rowan.it.Members;
import dev.rowan.it.Server;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.function.UnaryOperator;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests the distribution tarball, unpacked and run in an environment without a JDK. */
@Suite.Packages
final class DistributionIT {
  /** Makes the JVM exit if it can't use the AOT class cache. */
  private static final String REQUIRE_AOT_CACHE = "ROWAN_JAVA_OPTS=-XX:AOTMode=on";

  /**
   * An abstract socket name is used, because a path in the test directory may be too long for a
   * socket.
   */
  private static final String NOTIFY_SOCKET =
      "@rowan-distribution-" + ProcessHandle.current().pid();

  private static final Path UNIT_PAGE = Path.of("../docs/systems/etcd-unit.md");

  private static Path directory = Path.of("");
  private static Path tree = Path.of("");

  @BeforeAll
  static void unpack() throws IOException {
    Path tar = Packages.distribution();
    directory = Server.newDirectory("distribution");
    Packages.unpack(tar, directory);
    tree = directory.resolve(tar.getFileName().toString().replace(".tar.gz", ""));
  }

  /** Deletes the unpacked distribution, which takes up hundreds of megabytes. The logs are kept. */
  @AfterAll
  static void delete() throws IOException {
    Packages.delete(tree);
  }

  private static List<String> rowan(String... arguments) {
    return rowan(List.of(REQUIRE_AOT_CACHE), arguments);
  }

  private static List<String> rowan(List<String> variables, String... arguments) {
    return Packages.withCleanEnvironment(
        variables,
        Stream.concat(Stream.of(tree.resolve("bin/rowan").toString()), Stream.of(arguments))
            .toList());
  }

  @Test
  void distributionServesWithoutInstalledJdk() throws Exception {
    int port = Ports.free();
    try (NotifySocket systemd = new NotifySocket(NOTIFY_SOCKET.replace('@', '\0'));
        ServerProcess server =
            ServerProcess.start(
                rowan(
                    List.of(REQUIRE_AOT_CACHE, "NOTIFY_SOCKET=" + NOTIFY_SOCKET),
                    "--data-dir=" + directory.resolve("data"),
                    "--listen-client-urls=http://127.0.0.1:" + port),
                directory.resolve("log"))) {
      server.awaitReady();

      assertThat(systemd.received()).isEqualTo("READY=1");
      assertThat(Packages.etcdctl(directory, "127.0.0.1:" + port, "put", "greeting", "hello"))
          .isEqualTo("OK\n");
      assertThat(Packages.etcdctl(directory, "127.0.0.1:" + port, "get", "greeting"))
          .isEqualTo("greeting\nhello\n");
      assertThat(server.terminate()).isZero();
    }
  }

  @Test
  void bothAotCachesMatchBundledJarsAndRuntime() throws IOException {
    assertThat(Packages.run(rowan("--version"))).contains("etcd");
    assertThat(Packages.run(rowan("--version", "--initial-cluster="))).contains("etcd");
  }

  @ParameterizedTest
  @ValueSource(strings = {"bin/kine", "bin/rowan"})
  void invokingAsKineRunsKineSubcommand(String program) throws IOException {
    Path place = Server.newDirectory("kine");
    Path link = Files.createSymbolicLink(place.resolve("kine"), tree.resolve(program));

    assertThat(
            Packages.run(
                Packages.withCleanEnvironment(List.of(), List.of(link.toString(), "--help"))))
        .contains("Usage: rowan kine");
  }

  @Test
  void distributionContainsLicensesDocsSystemdUnitAndSbom() throws IOException {
    assertThat(tree.resolve("LICENSE")).exists();
    assertThat(tree.resolve("README.md")).content().contains("bin/rowan");
    assertThat(tree.resolve("licenses/LGPL-2.1.txt")).exists();
    assertThat(tree.resolve("runtime/legal")).isDirectoryContaining("glob:**java.base");
    assertThat(tree.resolve("share/man/man1/rowan.1")).content().contains("data\\-dir");
    assertThat(tree.resolve("systemd/rowan.service")).content().contains("ExecStart=/opt/rowan");
    assertThat(tree.resolve("sbom.json"))
        .content()
        .contains("CycloneDX", "sqlite-jdbc", "ratis-server")
        .contains("netty-handler@4.1.", "netty-tcnative-boringssl-static@", "protobuf-java@3.")
        .doesNotContain("commons-compress", "bcpg", "junit");
    try (Stream<Path> natives = Files.list(tree.resolve("lib/native"))) {
      assertThat(natives).hasSize(2);
    }
    try (Stream<Path> jars = Files.list(tree.resolve("lib"))) {
      assertThat(jars.filter(jar -> jar.getFileName().toString().contains("-linux-"))).isEmpty();
    }
  }

  @Test
  void tarballHasFixedOwnerAndTimestamps() throws IOException {
    List<String> lines =
        Packages.run(
                List.of(
                    "tar", "--numeric-owner", "--utc", "-tvzf", Packages.distribution().toString()))
            .lines()
            .toList();

    assertThat(lines)
        .hasSizeGreaterThan(100)
        .allSatisfy(line -> assertThat(line).matches(".{10} 0/0 .* 2026-01-01 00:00 .*"))
        .noneSatisfy(line -> assertThat(line.substring(0, 10)).containsAnyOf("s", "S"));
  }

  @Test
  void systemdUnitIsValidAndHardened() throws IOException {
    Path unit =
        Files.copy(tree.resolve("systemd/rowan.service"), directory.resolve("rowan.service"));
    String text = Files.readString(unit).replace("/opt/rowan", tree.toString());
    Files.writeString(unit, text);
    if (Files.isExecutable(Path.of("/usr/bin/systemd-analyze"))) {
      // The exit status is ignored, because other units on this machine may have errors of their
      // own.
      String verify = "systemd-analyze verify --man=no \"$0\" 2>&1 || true";
      assertThat(Packages.run(List.of("sh", "-c", verify, unit.toString())))
          .doesNotContain("rowan.service");
    }
    assertThat(text.lines())
        .contains(
            "Type=notify",
            "TimeoutStartSec=infinity",
            "StateDirectory=rowan",
            "RuntimeDirectory=rowan",
            "NoNewPrivileges=yes",
            "ProtectSystem=strict");
  }

  /**
   * Runs Rowan on existing etcd data, using the systemd unit from Debian's etcd package, modified
   * as the manual describes.
   */
  @Test
  void rowanReplacesEtcdInDebianSystemdUnit() throws Exception {
    Path etcd = DebianPackages.unpacked("etcd-server").root();
    String unit = Files.readString(etcd.resolve("lib/systemd/system/etcd.service"));
    String page = Files.readString(UNIT_PAGE);
    Path data = Files.createDirectory(directory.resolve("etcd"));
    UnaryOperator<String> localize =
        text ->
            text.replace("/opt/rowan", tree.toString())
                .replace("/usr/bin/etcd", etcd.resolve("usr/bin/etcd").toString())
                .replace("/var/lib/etcd", data.toString());
    int port = Ports.free();
    try (ServerProcess server = service(localize.apply(unit), port, "etcd.log")) {
      server.awaitReady();
      assertThat(Packages.etcdctl(directory, "127.0.0.1:" + port, "put", "greeting", "hello"))
          .isEqualTo("OK\n");
      server.terminate();
    }

    String move = firstMatch("(?m)^sudo -u etcd (/opt/rowan/bin/rowan import .*)$", page);
    assertThat(
            Packages.run(
                Packages.withCleanEnvironment(
                    List.of(), List.of("sh", "-c", localize.apply(move)))))
        .contains("restored into ");
    String changed = unit + firstMatch("(?ms)^```\n(\\[Service\\]\n.*?)^```$", page);
    try (ServerProcess server = service(localize.apply(changed), port, "etcd-unit.log")) {
      server.awaitReady();
      assertThat(Packages.etcdctl(directory, "127.0.0.1:" + port, "get", "greeting"))
          .isEqualTo("greeting\nhello\n");
      assertThat(server.terminate()).isZero();
    }
  }

  private static String firstMatch(String pattern, String text) {
    Matcher matcher = Pattern.compile(pattern).matcher(text);
    assertThat(matcher.find()).as(pattern).isTrue();
    return matcher.group(1);
  }

  /**
   * Starts a service as systemd would, by running the unit's last ExecStart command with the unit's
   * environment variables.
   */
  private static ServerProcess service(String unit, int port, String log) {
    String url = "http://127.0.0.1:" + port;
    List<String> variables =
        new ArrayList<>(
            List.of(
                "ETCD_LISTEN_CLIENT_URLS=" + url,
                "ETCD_ADVERTISE_CLIENT_URLS=" + url,
                "ETCD_LISTEN_PEER_URLS=http://127.0.0.1:" + Ports.free()));
    String command = "";
    for (String line : unit.lines().toList()) {
      if (line.startsWith("Environment=")) {
        variables.add(line.substring("Environment=".length()).replace("%H", "host"));
      } else if (line.startsWith("ExecStart=")) {
        command = line.substring("ExecStart=".length());
      }
    }
    return ServerProcess.start(
        Packages.withCleanEnvironment(variables, List.of("sh", "-c", "exec " + command)),
        directory.resolve(log));
  }

  /** Proxmox's default CPU has no AVX, whereas the hosts that build the packages have it. */
  @ParameterizedTest
  @ValueSource(strings = {"alone", "quorum"})
  void classCacheWorksOnACpuWithoutAvx(String kind) throws IOException {
    assumeTrue(Packages.architecture().equals("amd64"));
    int port = Ports.free();
    int peer = Ports.free();
    List<String> flags =
        new ArrayList<>(
            List.of(
                "--data-dir=" + directory.resolve(kind),
                "--listen-client-urls=" + Members.url(port)));
    if (kind.equals("quorum")) {
      flags.addAll(Members.flags("a", peer, "a=" + Members.url(peer)));
    }
    List<String> emulated = new ArrayList<>(List.of("qemu-x86_64-static", "-cpu", "qemu64"));
    try (ServerProcess server =
        ServerProcess.start(rowan(flags.toArray(String[]::new)), directory.resolve(kind + ".log"))
            .awaitReady()) {
      emulated.addAll(
          List.of(Files.readString(Path.of("/proc/" + server.pid() + "/cmdline")).split("\0")));
      assertThat(server.terminate()).isZero();
    }
    // Snapshots are written there, and Debian keeps /tmp in memory.
    assertThat(emulated).contains("-Djava.io.tmpdir=/var/tmp");

    try (ServerProcess server =
        ServerProcess.start(emulated, directory.resolve(kind + "-qemu.log"))) {
      server.awaitReady();

      assertThat(
              Packages.etcdctl(
                  directory,
                  "127.0.0.1:" + port,
                  "--command-timeout=2m",
                  "--dial-timeout=2m",
                  "put",
                  "a",
                  "1"))
          .isEqualTo("OK\n");
    }
  }
}
