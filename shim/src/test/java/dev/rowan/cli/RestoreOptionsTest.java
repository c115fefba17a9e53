package dev.rowan.cli;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.rowan.dialects.endpoint.Endpoint;
import dev.rowan.features.backup.snapshot.RestoreSource;
import dev.rowan.features.backup.snapshot.RevisionBump;
import dev.rowan.features.quorum.SeededMember;
import dev.rowan.server.config.UsageException;
import java.io.ByteArrayOutputStream;
import java.io.PrintStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

class RestoreOptionsTest {
  private static Invocation parse(String line, Map<String, String> env) throws UsageException {
    return CommandLine.parse(List.of(line.split(" ", -1)), env, false);
  }

  private static Invocation restore(String file, boolean skipHashCheck, String sqlite) {
    return restore(
        new RestoreSource(
            Path.of(file), null, skipHashCheck, new RevisionBump.Derived(0, false, 0)),
        sqlite);
  }

  private static Invocation restore(RestoreSource from, String sqlite) {
    return new Invocation.RestoreJob(from, new Endpoint.Sqlite(Path.of(sqlite, "rowan.db")), null);
  }

  @Test
  void bumpRevisionFlagIsParsed() throws UsageException {
    assertThat(parse("restore s.db --bump-revision=1000000000 --mark-compacted", Map.of()))
        .isEqualTo(
            restore(new RestoreSource(Path.of("s.db"), false, 1_000_000_000), "default.rowan"));
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "restore s.db --data-dir=/d",
        "restore s.db --data-dir /d",
        "restore --data-dir /d s.db",
        "restore -data-dir=/d --skip-hash-check=false s.db"
      })
  void snapshotAndFlagsMayComeInAnyOrder(String line) throws UsageException {
    assertThat(parse(line, Map.of())).isEqualTo(restore("s.db", false, "/d"));
  }

  @Test
  void hashCheckCanBeSkipped() throws UsageException {
    assertThat(parse("restore s.db --skip-hash-check", Map.of()))
        .isEqualTo(restore("s.db", true, "default.rowan"));
  }

  @Test
  void dataDirComesFromEnvironmentUnlessFlagIsGiven() throws UsageException {
    Map<String, String> env =
        Map.of("ETCD_DATA_DIR", "/env", "ETCD_LISTEN_CLIENT_URLS", "nonsense");

    assertThat(parse("restore s.db", env)).isEqualTo(restore("s.db", false, "/env"));
    assertThat(parse("restore s.db --data-dir=/d", env)).isEqualTo(restore("s.db", false, "/d"));
  }

  @Test
  void clusterFlagsDetermineWhichQuorumMemberIsRestored() throws UsageException {
    String cluster = "a=http://127.0.0.1:1,b=http://127.0.0.1:2";
    String line = "restore s.db --data-dir=/d --name a --initial-cluster=" + cluster;
    SeededMember member =
        Objects.requireNonNull(((Invocation.RestoreJob) parse(line, Map.of())).member());

    assertThat(member.file()).isEqualTo(Path.of("/d", "rowan.db"));
    assertThat(member.directory()).isEqualTo(Path.of("/d", "raft"));
    String other = line.replace("--name a", "--name b") + " --initial-cluster-token=etcd-cluster";
    SeededMember b =
        Objects.requireNonNull(((Invocation.RestoreJob) parse(other, Map.of())).member());
    assertThat(b.members()).isEqualTo(member.members());
    assertThat(b.memberId()).isNotEqualTo(member.memberId());
    Map<String, String> env =
        Map.of("ETCD_DATA_DIR", "/d", "ETCD_NAME", "b", "ETCD_INITIAL_CLUSTER", cluster);
    assertThat(((Invocation.RestoreJob) parse("restore s.db", env)).member()).isEqualTo(b);
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      value = {
        "restore|restore needs the path of a snapshot",
        "restore a --bump-revision=0 --mark-compacted|--mark-compacted needs a raised revision",
        "restore a --bump-revision=-5|\"-5\" is not 0 or a number above 0",
        "restore a b|restore: unexpected argument \"b\"",
        "restore a postgres://u:p@h/d|restore: unexpected argument \"postgres://…\"",
        "restore a --listen-peer-urls=x|restore: unknown flag --listen-peer-urls",
        "restore a --name=x --initial-cluster=y=http://127.0.0.1:1|couldn't find local name",
        "restore a --initial-cluster|--initial-cluster needs a value",
        "restore a --endpoint=postgres://h/d --initial-cluster=default=http://h:1|cannot be used"
            + " together",
        "restore a --datadir=x|restore: unknown flag --datadir",
        "restore a --data-dir|--data-dir needs a value: a path",
        "restore a --skip-hash-check=x|--skip-hash-check=x is not true or false",
        "restore a -skip-hash-check=TRUE|-skip-hash-check=TRUE is not true or false",
        "restore a --|restore: unknown flag --",
        "restore a --endpoint=x|the endpoint's scheme",
        "restore a --endpoint=sqlite --data-dir=d|--endpoint and --data-dir cannot be used"
            + " together",
      })
  void errorsNameTheCause(String line, String message) {
    assertThatThrownBy(() -> parse(line, Map.of()))
        .isInstanceOf(UsageException.class)
        .hasMessageContaining(message);
  }

  @Test
  void helpDescribesTheCommand() throws Exception {
    String help = ((Invocation.Print) parse("restore --help", Map.of())).text();
    ByteArrayOutputStream err = new ByteArrayOutputStream();

    int status =
        Main.run(List.of("restore", "--x"), Map.of(), System.out, new PrintStream(err, true));

    assertThat(help).contains("--endpoint", "--data-dir", "--skip-hash-check");
    assertThat(Help.overview()).contains("  restore SNAPSHOT");
    assertThat(status).isEqualTo(2);
    assertThat(err.toString(StandardCharsets.UTF_8)).contains("--x", "rowan restore --help");
  }
}
