package dev.rowan.it.chart;

import static com.google.common.collect.MoreCollectors.onlyElement;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.google.common.io.MoreFiles;
import com.google.common.io.RecursiveDeleteOption;
import dev.rowan.harness.Exec;
import dev.rowan.harness.Suite;
import dev.rowan.it.Client;
import dev.rowan.it.Etcdctl;
import dev.rowan.it.Launcher;
import dev.rowan.it.Server;
import dev.rowan.it.conformance.Requests;
import dev.rowan.proto.mvccpb.KeyValue;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/**
 * Executes the quorum runbooks in the chart's README and the manual, with the flags that Helm
 * renders. The test simulates Kubernetes by applying the effect of each kubectl command to its
 * {@link Pods}.
 */
@Suite.Packages
final class ChartRunbooksIT {
  private static final Pattern BLOCK = Pattern.compile("(?ms)^ *```shell\n(.*?)^ *```$");
  private static final Path README = Chart.DIRECTORY.resolve("README.md");
  private static final Pattern SET = Pattern.compile("--set (\\S+)");
  private static final Pattern ORDINAL = Pattern.compile("(?:rowan|restore)-(\\d)");

  private final Path dir = Server.newDirectory("chart-operator");
  private final List<String> values = new ArrayList<>();
  private final List<KeyValue> written = new ArrayList<>();
  private final Pods pods;

  /**
   * The ordinals of the pods whose PersistentVolumeClaims have been deleted. Kubernetes keeps the
   * volume until the pod is deleted too.
   */
  private final Set<Integer> deletedClaims = new HashSet<>();

  /** The ordinal of the pod that etcdctl connects to. */
  private int forwardedOrdinal = 2;

  private String lastEtcdctlOutput = "";
  private String cluster = "";

  ChartRunbooksIT() throws IOException {
    pods = Pods.start(statefulSet());
  }

  @AfterEach
  void stopAll() {
    pods.close();
  }

  @Test
  void everyRunbookLeavesThreeMembersWithAllData() throws IOException {
    assertHealthyWithAllData();

    loseVolume(1);
    pods.restart(1);
    assertThat(pods.servers().get(1).process().awaitExit()).isEqualTo(1);
    runRunbook(README, "Replace a member");
    assertHealthyWithAllData();

    loseVolume(1);
    loseVolume(2);
    runRunbook(README, "If the majority is lost");
    runRunbook(Path.of("../docs/restore.md"), "A quorum on Kubernetes");
    assertHealthyWithAllData();
  }

  @Test
  void membersThatLoseTheirVolumesNeverStartAnEmptyStore() throws IOException {
    assertHealthyWithAllData();
    pods.servers().get(0).process().kill();
    for (int lost : List.of(1, 2)) {
      loseVolume(lost);
    }

    pods.restart(1);
    pods.restart(2);
    for (int lost : List.of(1, 2)) {
      await().until(() -> pods.servers().get(lost).process().log().contains("\"[rowan-0]\""));
    }
    pods.restart(0);

    for (int lost : List.of(1, 2)) {
      assertThat(pods.servers().get(lost).process().awaitExit()).isEqualTo(1);
      assertThat(pods.servers().get(lost).process().log())
          .contains("has already been bootstrapped");
    }
  }

  private void loseVolume(int ordinal) throws IOException {
    pods.servers().get(ordinal).process().kill();
    MoreFiles.deleteDirectoryContents(pods.volume(ordinal), RecursiveDeleteOption.ALLOW_INSECURE);
  }

  private Rendered statefulSet() {
    return Chart.one(
        Chart.render("quorum-values.yaml", values.toArray(String[]::new)), "StatefulSet");
  }

  /** Runs the shell blocks below a heading of a page. */
  private void runRunbook(Path page, String heading) throws IOException {
    String section = Files.readString(page).split("# " + heading + "\n", 2)[1].split("\n#", 2)[0];
    for (String block : BLOCK.matcher(section).results().map(each -> each.group(1)).toList()) {
      String joined = block.replaceAll("(?m)^ +", "").replace("\\\n", " ").replace("&&\n", "&& ");
      // The README shows the restore for one member only, so it is repeated for all three.
      for (int i = 0; i < (block.contains("restore-0") ? 3 : 1); i++) {
        for (String line : joined.replaceAll("(rowan|restore)-0", "$1-" + i).lines().toList()) {
          run(
              line.replace("NAMESPACE", Chart.NAMESPACE)
                  .replace("TOKEN", "restored-1")
                  .replace("NUMBER", "1000000000")
                  .replace("https://", "http://"));
        }
      }
    }
  }

  private void run(String line) throws IOException {
    if (line.equals("etcdctl member promote ID")) {
      await()
          .ignoreExceptions()
          .untilAsserted(() -> {
            lastEtcdctlOutput = shell("etcdctl member list", dir);
            shell(line.replace("ID", id("rowan-1")), dir);
          });
      pods.awaitReady();
    } else if (line.startsWith("etcdctl ")) {
      lastEtcdctlOutput =
          shell(line.endsWith(" ID") ? line.replace("ID", id("rowan-1")) : line, dir);
    } else if (line.startsWith("helm upgrade rowan charts/rowan --reset-then-reuse-values ")) {
      SET.matcher(line).results().forEach(set -> values.add(set.group(1)));
      pods.update(statefulSet());
    } else {
      kubectl(line.replaceFirst("^kubectl ", ""));
    }
  }

  private void kubectl(String line) throws IOException {
    if (line.startsWith("port-forward pod/")) {
      forwardedOrdinal = ordinal(line);
    } else if (line.startsWith("delete pvc data-")) {
      deletedClaims.add(ordinal(line));
    } else if (line.startsWith("delete pod rowan-")) {
      if (deletedClaims.remove(ordinal(line))) {
        loseVolume(ordinal(line));
      }
      pods.restart(ordinal(line));
    } else if (line.startsWith("get statefulset rowan ")) {
      cluster =
          new Container(statefulSet())
              .flags().stream()
                  .filter(flag -> flag.startsWith("--initial-cluster="))
                  .map(flag -> flag.substring(flag.indexOf('=') + 1))
                  .collect(onlyElement());
    } else if (line.equals("scale statefulset/rowan --replicas=0")) {
      pods.servers().forEach(server -> server.process().terminate());
    } else if (line.startsWith("exec ")) {
      String command =
          line.substring(line.indexOf(" -- ") + 4)
              .replace("CLUSTER", cluster)
              .replace("< ", "< " + dir + "/");
      shell(command, pods.volume(ordinal(line)));
    } else {
      assertThat(line).as("a command without a stand-in").startsWith("delete pod restore-");
    }
  }

  private static int ordinal(String line) {
    Matcher name = ORDINAL.matcher(line);
    assertThat(name.find()).as(line).isTrue();
    return Integer.parseInt(name.group(1));
  }

  private String id(String member) {
    return lastEtcdctlOutput
        .lines()
        .filter(line -> line.contains(", " + member + ", "))
        .map(line -> line.substring(0, line.indexOf(',')))
        .collect(onlyElement());
  }

  private String shell(String command, Path directory) {
    ProcessBuilder shell =
        new ProcessBuilder("sh", "-c", pods.withLocalHosts(command)).directory(directory.toFile());
    String programs = String.valueOf(Launcher.script().getParent());
    shell.environment().merge("PATH", programs, (path, first) -> first + ":" + path);
    shell
        .environment()
        .put("ETCDCTL_ENDPOINTS", "127.0.0.1:" + pods.servers().get(forwardedOrdinal).port());
    return Exec.output(Etcdctl.prepare(shell));
  }

  /**
   * Asserts that the quorum has three started members, and that each member has all keys and
   * accepts a new one.
   */
  private void assertHealthyWithAllData() {
    for (Server server : pods.servers()) {
      try (Client client = server.client()) {
        assertThat(client.kv().range(Requests.all().build()).getKvsList())
            .containsExactlyInAnyOrderElementsOf(written);
        String key = "key-" + written.size();
        client.kv().put(Requests.put(key, "value").build());
        written.add(client.kv().range(Requests.get(key).build()).getKvs(0));
      }
    }
    assertThat(shell("etcdctl member list", dir).lines())
        .hasSize(3)
        .allMatch(line -> line.contains(", started, rowan-") && line.endsWith("false"));
  }
}
