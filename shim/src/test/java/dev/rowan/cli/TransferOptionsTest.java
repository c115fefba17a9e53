package dev.rowan.cli;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.ByteString;
import dev.rowan.dialects.endpoint.Endpoint;
import dev.rowan.features.backup.snapshot.RestoreSource;
import dev.rowan.features.backup.snapshot.RevisionBump;
import dev.rowan.net.client.LiveSource;
import dev.rowan.server.config.UsageException;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

class TransferOptionsTest {
  private static Invocation parse(String line, Map<String, String> env) throws UsageException {
    return CommandLine.parse(List.of(line.split(" ", -1)), env, false);
  }

  private static Invocation parse(String line) throws UsageException {
    return parse(line, Map.of());
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "--endpoint postgres://h/d",
        "kine --endpoint postgres://h/d",
        "copy sqlite:///a.db postgres://h/d",
        "export f --endpoint postgres://h/d",
        "restore f --endpoint postgres://h/d",
        "import --from kine:postgres://h/d",
        "history /k --endpoint postgres://h/d"
      })
  void everyCommandReadsLibpqEnvironmentVariables(String line) {
    List<String> args = List.of(line.split(" ", -1));

    assertThatThrownBy(() -> CommandLine.parse(args, Map.of("PGSSLMODE", "strict"), false))
        .hasMessageContaining("PGSSLMODE=strict");
  }

  @Test
  void copyAcceptsSourceAndTargetEndpoints() throws Exception {
    Invocation.CopyJob copy = (Invocation.CopyJob) parse("copy sqlite:///a.db postgres://u:p@h/d");

    assertThat(copy.from()).isEqualTo(new Endpoint.Sqlite(Path.of("/a.db")));
    assertThat(copy.to()).hasToString("postgres://h/d");
  }

  @Test
  void importAcceptsRunningEtcdWithConnectionFlags() throws Exception {
    String line =
        "import --from=https://h:1 --cacert /ca --cert /c --key /k --user a:b --prefix p"
            + " --data-dir /d";
    Invocation.LiveImportJob read = (Invocation.LiveImportJob) parse(line);
    LiveSource source = read.from();

    assertThat(read.to()).isEqualTo(new Endpoint.Sqlite(Path.of("/d/rowan.db")));
    assertThat(source.endpoint()).hasToString("https://h:1");
    assertThat(source.caCert()).isEqualTo(Path.of("/ca"));
    assertThat(source.cert()).isEqualTo(Path.of("/c"));
    assertThat(source.key()).isEqualTo(Path.of("/k"));
    assertThat(source.user()).isEqualTo("a:b");
    assertThat(source.prefix()).isEqualTo(ByteString.copyFromUtf8("p"));
    assertThat(source.toString()).doesNotContain("a:b");
  }

  /** The container names that Docker Compose generates can contain underscores. */
  @ParameterizedTest
  @ValueSource(strings = {"http://my_etcd:2379", "https://my_etcd", "http://a.b_c-1:1/"})
  void etcdHostNameWithUnderscoreIsAccepted(String url) throws Exception {
    Invocation.LiveImportJob read = (Invocation.LiveImportJob) parse("import --from " + url);

    assertThat(read.from().endpoint()).hasToString(url);
  }

  @Test
  void importReadsUserAndTargetStoreFromEnvironment() throws Exception {
    Map<String, String> env =
        Map.of("ROWAN_IMPORT_USER", "a:b", "ETCD_DATA_DIR", "/d", "ETCD_LISTEN_PEER_URLS", "x");
    Invocation.LiveImportJob read =
        (Invocation.LiveImportJob) parse("import --from http://h:1", env);

    assertThat(read.from().user()).isEqualTo("a:b");
    assertThat(read.to()).isEqualTo(new Endpoint.Sqlite(Path.of("/d/rowan.db")));
  }

  @Test
  void importAcceptsKineDatabaseOrSnapshot() throws Exception {
    Invocation.KineImportJob kine =
        (Invocation.KineImportJob) parse("import --from kine:sqlite:///k.db --data-dir /d");
    Invocation.RestoreJob restore =
        (Invocation.RestoreJob) parse("import --from s.db --data-dir /d");

    assertThat(kine.from()).isEqualTo(new Endpoint.Sqlite(Path.of("/k.db")));
    assertThat(kine.to()).isEqualTo(restore.endpoint());
    assertThat(restore.from()).isEqualTo(new RestoreSource(Path.of("s.db"), false, 0));
  }

  /** The flag has the same meaning as in etcd and etcdutl. */
  @ParameterizedTest
  @ValueSource(strings = {"import --from /etcd", "restore /etcd --bump-revision=0"})
  void walDirFlagSetsEtcdWalDirectory(String line) throws Exception {
    Invocation.RestoreJob restore =
        (Invocation.RestoreJob) parse(line + " --wal-dir /log --data-dir /d");

    assertThat(restore.from())
        .isEqualTo(new RestoreSource(Path.of("/etcd"), Path.of("/log"), false, RevisionBump.NONE));
  }

  @ParameterizedTest
  @ValueSource(
      strings = {"--from kine: --endpoint postgres://u:p@h/?sslmode=require", "--from kine:"})
  void kineDatabaseIsDerivedFromTargetWhenUrlIsOmitted(String line) throws Exception {
    Map<String, String> env = Map.of("ROWAN_ENDPOINT", "postgres://u:p@h/?sslmode=require");

    Invocation.KineImportJob kine = (Invocation.KineImportJob) parse("import " + line, env);

    assertThat(kine.to()).hasToString("postgres://h/rowan");
    assertThat(kine.from())
        .isEqualTo(
            new Endpoint.Postgres("h", "kubernetes", ((Endpoint.Postgres) kine.to()).properties()));
  }

  @Test
  void exportAcceptsOutputFileAndEndpoint() throws Exception {
    Invocation.ExportJob export =
        (Invocation.ExportJob) parse("export s.db --endpoint sqlite:///a.db");

    assertThat(export.from()).isEqualTo(new Endpoint.Sqlite(Path.of("/a.db")));
    assertThat(export.file()).isEqualTo(Path.of("s.db"));
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      value = {
        "copy sqlite:///a|copy needs two databases: rowan copy FROM TO",
        "copy a sqlite:///b|copy: FROM must be a URL",
        "copy sqlite:///a sqlite:///a|copy: FROM and TO are the same",
        "copy sqlite:///a redis://b|copy: TO: the endpoint's scheme redis:// is not supported",
        "copy sqlite:///a sqlite:///b --x|copy: unknown flag --x",
        "import|import needs --from",
        "import --from s.db more|import: unexpected argument \"more\"",
        "import --from s.db --prefix p|--prefix needs a running etcd",
        "import --from http://h:1 --wal-dir w|--wal-dir needs the data directory of a stopped etcd",
        "import --from http://h:1 --cacert c|--cacert and --cert need an https:// URL",
        "import --from https://h:1 --cert c|--cert and --key must be used together",
        "import --from http://h:1/path|--from must have the form http://127.0.0.1:2379, without a path",
        "import --from http:///|--from must have the form http://127.0.0.1:2379, without a path",
        "import --from http://u:p@h:1|set the user with --user",
        "import --from http://u:p@my_h:1|set the user with --user",
        "import --from kine:k.db|--from must be a URL",
        "import --from kine:|--from must be a URL",
        "import --from http://h:1 --endpoint=x|the endpoint's scheme",
        "export|export needs the path of a new file",
        "export a b|export: unexpected argument \"b\"",
      })
  void errorsNameTheCause(String line, String message) {
    assertThatThrownBy(() -> parse(line))
        .isInstanceOf(UsageException.class)
        .hasMessageContaining(message);
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "import --from postgres://u:secret@h/d",
        "import --from HTTP://u:secret@h:1",
        "import --from http://u:sec%ret@h:1",
        "import --from kine:u:secret@tcp(h)/d",
        "copy u:secret@tcp(h)/d sqlite:///b",
      })
  void errorsContainNoPassword(String line) {
    assertThatThrownBy(() -> parse(line))
        .isInstanceOf(UsageException.class)
        .message()
        .doesNotContain("sec");
  }

  @ParameterizedTest
  @ValueSource(strings = {"copy", "import", "export"})
  void eachTransferCommandHasItsOwnHelp(String command) throws Exception {
    String help = ((Invocation.Print) parse(command + " --help")).text();

    assertThat(help).startsWith("Usage: rowan " + command + " ");
    assertThat(Help.overview()).contains("  " + command + " ");
  }
}
