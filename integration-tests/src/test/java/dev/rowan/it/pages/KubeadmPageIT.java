package dev.rowan.it.pages;

import static org.assertj.core.api.Assertions.assertThat;

import dev.rowan.harness.Ports;
import dev.rowan.harness.ServerProcess;
import dev.rowan.harness.Suite;
import dev.rowan.it.Etcd;
import dev.rowan.it.GoProgram;
import dev.rowan.it.Rowan;
import dev.rowan.it.Scrape;
import dev.rowan.it.Server;
import dev.rowan.it.clients.Program;
import dev.rowan.net.tls.Authority;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Test;

/**
 * Runs Rowan on existing etcd data, using the command line from kubeadm 1.37's static pod for etcd.
 */
@Suite.Backup
final class KubeadmPageIT {
  private static final Path PAGE = Path.of("../docs/systems/kubeadm.md");
  private static final Pattern RESTORE =
      Pattern.compile("(?s)/opt/rowan/bin/rowan (restore .*?)\n```");

  private final Authority authority = new Authority();
  private final Path pki = Server.newDirectory("pki");
  private final Path ca = authority.writeRoot(pki);
  private final String peer = "https://127.0.0.1:" + Ports.free();
  private final int port = Ports.free();
  private final int probes = Ports.free();

  /**
   * Returns the manual's command for migrating the data, adapted to this test's paths and
   * addresses.
   */
  private List<String> restore(Path data) throws Exception {
    Matcher command = RESTORE.matcher(Files.readString(PAGE));
    assertThat(command.find()).isTrue();
    String here =
        command
            .group(1)
            .replace("\\\n", "")
            .replace("/var/lib/etcd", data.toString())
            .replace("https://10.0.0.1:2380", peer);
    return List.of(here.split("\\s+", -1));
  }

  /**
   * Returns the complete etcd command line that kubeadm generates, for a node with the address
   * 127.0.0.2.
   */
  private List<String> pod(Path data) {
    List<Path> server = Authority.write(pki, "server", authority.server());
    List<Path> member = Authority.write(pki, "peer", authority.server());
    return List.of(
        "etcd",
        "--advertise-client-urls=https://127.0.0.2:" + port,
        "--cert-file=" + server.getFirst(),
        "--client-cert-auth=true",
        "--data-dir=" + data,
        "--feature-gates=InitialCorruptCheck=true",
        "--initial-advertise-peer-urls=" + peer,
        "--initial-cluster=node1=" + peer,
        "--key-file=" + server.getLast(),
        "--listen-client-urls=https://127.0.0.1:" + port + ",https://127.0.0.2:" + port,
        "--listen-metrics-urls=http://127.0.0.1:" + probes,
        "--listen-peer-urls=" + peer,
        "--name=node1",
        "--peer-cert-file=" + member.getFirst(),
        "--peer-client-cert-auth=true",
        "--peer-key-file=" + member.getLast(),
        "--peer-trusted-ca-file=" + ca,
        "--snapshot-count=10000",
        "--trusted-ca-file=" + ca,
        "--watch-progress-notify-interval=5s");
  }

  @Test
  void rowanReplacesEtcdInKubeadmStaticPod() throws Exception {
    try (Server etcd = Etcd.start()) {
      String plain = "--endpoints=http://127.0.0.1:" + etcd.port();
      assertThat(etcdctl(plain, "put", "greeting", "hello")).isEqualTo("OK\n");
      Etcd.stop(etcd);
      Path data = etcd.directory().resolve("data");

      ServerProcess restored = Rowan.command(restore(data));
      assertThat(restored.awaitExit()).as(restored.log()).isZero();

      try (ServerProcess rowan = Rowan.command(pod(data)).awaitReady()) {
        assertThat(Scrape.fetch(probes, "/livez")).isEqualTo("ok\n");
        assertThat(Scrape.fetch(probes, "/readyz")).isEqualTo("ok\n");
        List<Path> pair =
            Authority.write(pki, "client", authority.client("kube-apiserver-etcd-client"));
        assertThat(
                etcdctl(
                    "--endpoints=https://127.0.0.1:" + port,
                    "--cacert=" + ca,
                    "--cert=" + pair.getFirst(),
                    "--key=" + pair.getLast(),
                    "get",
                    "greeting"))
            .isEqualTo("greeting\nhello\n");
        assertThat(rowan.log()).doesNotContain("\"level\":\"error\"");
      }
    }
  }

  private static String etcdctl(String... arguments) {
    Program done = Program.run(GoProgram.ETCDCTL, "", List.of(arguments));
    assertThat(done.status()).as(done.output()).isZero();
    return done.output();
  }
}
