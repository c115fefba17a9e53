package dev.rowan.it.clients;

import static org.assertj.core.api.Assertions.assertThat;

import dev.rowan.harness.ServerProcess;
import dev.rowan.it.Etcdctl;
import dev.rowan.it.GoBinaries;
import dev.rowan.it.GoProgram;
import dev.rowan.it.Launcher;
import dev.rowan.it.Rowan;
import dev.rowan.it.Server;
import dev.rowan.net.tls.Authority;
import io.netty.pkitesting.X509Bundle;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * Simulates a kubeadm control-plane node in a directory, with its own loopback address. It runs the
 * commands of a runbook, and then does what kubelet and systemd would do in response. Not
 * thread-safe.
 */
final class ControlPlaneNode implements AutoCloseable {
  private static final Pattern NODE_DIRECTORIES =
      Pattern.compile("(?<![\\w/])/(etc|var|root|run|opt)\\b");
  private static final String APISERVER = "kube-apiserver";
  private static final String ETCD = "etcd";

  final String name;
  final String ip;
  final Path root;
  private final String network;
  private final Map<String, ServerProcess> pods = new HashMap<>();
  private final Map<String, List<String>> started = new HashMap<>();
  private @Nullable ServerProcess rowan;

  /**
   * Creates the node's directories and certificates.
   *
   * @param network the address prefix that replaces {@code 10.0.0.} in the runbook
   */
  ControlPlaneNode(int number, String network, Authority authority) throws Exception {
    this.network = network;
    name = "node" + number;
    ip = network + number;
    root = Server.newDirectory(name).toAbsolutePath();
    for (String directory :
        List.of(
            "etc/kubernetes/manifests",
            "etc/kubernetes/pki/etcd",
            "root",
            "var/lib/rowan",
            "opt/rowan/bin")) {
      Files.createDirectories(root.resolve(directory));
    }
    Path pki = root.resolve("etc/kubernetes/pki");
    Files.move(authority.writeRoot(pki), pki.resolve("etcd/ca.crt"));
    write(pki.resolve(ETCD), "server", authority.serverAt(ip));
    write(pki, "apiserver-etcd-client", authority.client("kube-apiserver-etcd-client"));
    Files.createSymbolicLink(root.resolve("opt/rowan/bin/rowan"), Launcher.script());
  }

  private static void write(Path directory, String name, X509Bundle bundle) throws IOException {
    Files.move(
        Authority.write(directory, name, bundle).getFirst(), directory.resolve(name + ".crt"));
  }

  /**
   * Writes etcd's static pod manifest, as kubeadm does, except that verification of connecting
   * peers is disabled.
   */
  void addEtcd(String peers) throws IOException {
    String pki = root + "/etc/kubernetes/pki/etcd/";
    manifest(
        ETCD,
        List.of(
            GoBinaries.path(GoProgram.ETCD).toString(),
            "--name=" + name,
            "--data-dir=" + root + "/var/lib/etcd",
            "--listen-client-urls=https://" + ip + ":2379",
            "--advertise-client-urls=https://" + ip + ":2379",
            "--listen-peer-urls=https://" + ip + ":2380",
            "--initial-advertise-peer-urls=https://" + ip + ":2380",
            "--initial-cluster=" + peers,
            "--cert-file=" + pki + "server.crt",
            "--key-file=" + pki + "server.key",
            "--trusted-ca-file=" + pki + "ca.crt",
            "--client-cert-auth=true",
            "--peer-cert-file=" + pki + "server.crt",
            "--peer-key-file=" + pki + "server.key",
            "--peer-trusted-ca-file=" + pki + "ca.crt",
            // The SAN check would fail, because connections between loopback addresses come from
            // 127.0.0.1.
            "--peer-skip-client-san-verification=true",
            "--watch-progress-notify-interval=5s"));
  }

  /** Writes the manifest of a kube-apiserver that uses this node's etcd. */
  void addApiserver(Path directory, int port) throws IOException {
    String pki = root + "/etc/kubernetes/pki/";
    List<String> command =
        new ArrayList<>(
            KubeApiserver.command(
                GoBinaries.path(GoProgram.KUBE_APISERVER),
                "https://" + ip + ":2379",
                directory,
                port));
    command.addAll(
        List.of(
            "--etcd-cafile=" + pki + "etcd/ca.crt",
            "--etcd-certfile=" + pki + "apiserver-etcd-client.crt",
            "--etcd-keyfile=" + pki + "apiserver-etcd-client.key",
            "--etcd-compaction-interval=10s",
            "--advertise-address=192.0.2." + name.substring("node".length())));
    manifest(APISERVER, command);
  }

  private Path manifest(String pod) {
    return root.resolve("etc/kubernetes/manifests/" + pod + ".yaml");
  }

  private void manifest(String pod, List<String> command) throws IOException {
    Files.write(manifest(pod), command.stream().map(word -> "    - " + word).toList());
  }

  /** Runs runbook commands in a shell, and returns their output. */
  String run(String commands) throws IOException, InterruptedException {
    String here =
        NODE_DIRECTORIES
            .matcher(commands.replace("10.0.0.", network))
            .replaceAll(directory -> Matcher.quoteReplacement(root + directory.group()));
    String systemctl =
        "systemctl() { [ \"$*\" = daemon-reload ] || echo \"$*\" >" + root + "/unit; }\n";
    ProcessBuilder shell =
        new ProcessBuilder("sh", "-c", "set -eu\n" + systemctl + here).redirectErrorStream(true);
    Process process = Etcdctl.prepare(shell).start();
    String printed = new String(process.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
    assertThat(process.waitFor()).as(printed).isZero();
    reconcile();
    return printed;
  }

  /** Starts, restarts and stops processes so that they match the manifests and the systemd unit. */
  void reconcile() throws IOException {
    for (String pod : List.of(ETCD, APISERVER)) {
      List<String> wanted =
          Files.exists(manifest(pod))
              ? Files.readAllLines(manifest(pod)).stream().map(line -> line.substring(6)).toList()
              : List.of();
      if (!wanted.equals(started.put(pod, wanted))) {
        ServerProcess old = pods.remove(pod);
        if (old != null) {
          old.kill();
        }
        if (!wanted.isEmpty()) {
          pods.put(pod, ServerProcess.start(wanted, root.resolve(pod + ".log")));
        }
      }
    }
    if (rowan == null && Files.exists(root.resolve("unit"))) {
      assertThat(root.resolve("unit")).hasContent("enable --now rowan");
      rowan = ServerProcess.start(unit(), root.resolve("rowan.log"));
    }
  }

  private List<String> unit() throws IOException {
    Path keys = Files.createDirectories(root.resolve("run/credentials/rowan.service"));
    for (String line :
        Files.readAllLines(root.resolve("etc/systemd/system/rowan.service.d/pki.conf"))) {
      String[] credential = line.split("[=:]", 3);
      if (credential[0].equals("LoadCredential")) {
        Files.copy(Path.of(credential[2]), keys.resolve(credential[1]));
      }
    }
    List<String> command = new ArrayList<>(List.of("env", "-C", root + "/var/lib/rowan"));
    command.addAll(Files.readAllLines(root.resolve("etc/rowan/rowan.env")));
    command.addAll(Launcher.command(Rowan.OPTIMISED, List.of()));
    return command;
  }

  ServerProcess apiserver() {
    return Objects.requireNonNull(pods.get(APISERVER));
  }

  ServerProcess etcd() {
    return Objects.requireNonNull(pods.get(ETCD));
  }

  ServerProcess rowan() {
    return Objects.requireNonNull(rowan);
  }

  @Override
  public void close() {
    pods.values().forEach(ServerProcess::close);
    if (rowan != null) {
      rowan.close();
    }
  }
}
