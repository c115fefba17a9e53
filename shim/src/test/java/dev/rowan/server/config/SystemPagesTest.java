package dev.rowan.server.config;

import static org.assertj.core.api.Assertions.assertThat;

import dev.rowan.Documents;
import dev.rowan.cli.CommandLine;
import dev.rowan.cli.Invocation;
import dev.rowan.dialects.endpoint.Endpoint;
import dev.rowan.store.model.Retention;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.snakeyaml.engine.v2.api.Load;
import org.snakeyaml.engine.v2.api.LoadSettings;

/**
 * Checks the manual's pages about other systems that use etcd. Their YAML examples must be valid,
 * and Rowan must accept the flags and environment variables that those systems pass to etcd.
 */
class SystemPagesTest {
  private static final Path DIRECTORY = Documents.CONFIGURATION.resolveSibling("systems");
  private static final Pattern BLOCK = Pattern.compile("(?ms)^```yaml\n(.*?)^```$");

  private static List<Object> files(Path page) throws IOException {
    return BLOCK
        .matcher(Files.readString(page))
        .results()
        .map(block -> new Load(LoadSettings.builder().build()).loadFromString(block.group(1)))
        .toList();
  }

  private static Object valueAt(Object file, String... keys) {
    Object found = file;
    for (String key : keys) {
      found = Objects.requireNonNull(((Map<?, ?>) found).get(key), key);
    }
    return found;
  }

  @Test
  void yamlExamplesAreValid() throws IOException {
    try (Stream<Path> pages = Files.list(DIRECTORY)) {
      for (Path page : pages.toList()) {
        assertThat(files(page))
            .as("%s", page)
            .allSatisfy(file -> assertThat(file).isInstanceOf(Map.class));
      }
    }
  }

  @Test
  void apisixEnvironmentVariablesAreAccepted() throws Exception {
    Object compose = files(DIRECTORY.resolve("apisix.md")).getLast();
    Map<String, String> variables = new HashMap<>();
    ((Map<?, ?>) valueAt(compose, "services", "etcd", "environment"))
        .forEach((name, value) -> variables.put(name.toString(), value.toString()));

    Invocation.Serve serve = (Invocation.Serve) CommandLine.parse(List.of(), variables, false);

    assertThat(serve.notes()).isEmpty();
    assertThat(serve.config().store().compaction().retention())
        .isEqualTo(new Retention.Period(Duration.ofHours(1)));
  }

  /**
   * The command and the environment variables come from Milvus' own Compose file. Rowan's manual
   * tells users to override the etcd image in that file.
   */
  @Test
  void milvusCommandAndEnvironmentVariablesAreAccepted() throws Exception {
    String command =
        "etcd -advertise-client-urls=http://etcd:2379 -listen-client-urls http://0.0.0.0:2379"
            + " --data-dir /etcd";
    Map<String, String> variables =
        Map.of(
            "ETCD_AUTO_COMPACTION_MODE", "revision",
            "ETCD_AUTO_COMPACTION_RETENTION", "1000",
            "ETCD_QUOTA_BACKEND_BYTES", "4294967296",
            "ETCD_SNAPSHOT_COUNT", "50000");

    Invocation.Serve serve =
        (Invocation.Serve) CommandLine.parse(List.of(command.split(" ", -1)), variables, false);

    assertThat(serve.config().endpoint()).isEqualTo(new Endpoint.Sqlite(Path.of("/etcd/rowan.db")));
    assertThat(serve.config().store().compaction().retention())
        .isEqualTo(new Retention.Revisions(1000));
    assertThat(serve.config().store().quotaBytes()).isEqualTo(4L << 30);
    Object override = files(DIRECTORY.resolve("milvus.md")).getFirst();
    assertThat(valueAt(override, "services", "etcd", "user")).isEqualTo("0:0");
    assertThat(valueAt(override, "services", "etcd", "image").toString()).contains("/rowan:");
  }
}
