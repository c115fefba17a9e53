package dev.rowan.it.tls;

import dev.rowan.harness.RequiredPrograms;
import dev.rowan.harness.Suite;
import dev.rowan.it.GoBinaries;
import dev.rowan.it.GoProgram;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.BeforeEach;

/** Runs the TLS test cases against a real etcd server, to confirm their expected results. */
@Suite.Etcd
final class EtcdTlsTableIT extends TlsTableContract {
  EtcdTlsTableIT() {
    super(false);
  }

  @BeforeEach
  void requireMountNamespaces() {
    if (run(withHostsFile("true")).awaitExit() != 0) {
      throw RequiredPrograms.missing(
          "this user cannot give a process its own /etc/hosts with unshare -rm");
    }
  }

  /**
   * Wraps a command so that it uses the test's hosts file. Go has no setting for that file, so the
   * process runs in its own mount namespace.
   */
  private List<String> withHostsFile(String... command) {
    String script = "mount --bind \"$0\" /etc/hosts && exec \"$@\"";
    List<String> whole =
        new ArrayList<>(List.of("unshare", "-rm", "sh", "-c", script, hosts.toString()));
    whole.addAll(List.of(command));
    return whole;
  }

  @Override
  List<String> server() {
    return withHostsFile(GoBinaries.path(GoProgram.ETCD).toString(), "--unsafe-no-fsync");
  }

  @Override
  List<String> client(String url) {
    return withHostsFile(etcdctl(url));
  }

  private String[] etcdctl(String url) {
    String program = GoBinaries.path(GoProgram.ETCDCTL).toString();
    return new String[] {
      program, "--endpoints=" + url, "--cacert=" + trusted, "--command-timeout=1m", "get", "k"
    };
  }

  @Override
  AutoCloseable connect(String url) {
    return run(List.of(etcdctl(url)));
  }

  @Override
  byte[] greeting() {
    return REQUEST;
  }
}
