package dev.rowan.it.clients;

import static org.assertj.core.api.Assertions.assertThat;

import dev.rowan.harness.Suite;
import dev.rowan.it.Client;
import dev.rowan.it.GoBinaries;
import dev.rowan.it.GoProgram;
import dev.rowan.it.Rowan;
import dev.rowan.it.Server;
import dev.rowan.it.conformance.Requests;
import java.nio.file.Path;
import java.util.List;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Starts kube-apiserver on a resource that is several times as large as a response may be. */
@Suite.Clients
final class ShortPagesIT {
  private static final Pattern NAME = Pattern.compile("large-\\d+");
  private static final List<String> NAMES =
      IntStream.range(100, 140).mapToObj(i -> "large-" + i).toList();

  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  void currentApiserverBecomesReadyAndHasEveryObject(boolean streams) throws Exception {
    assertEveryObjectIsListed(
        GoBinaries.path(GoProgram.KUBE_APISERVER), "--feature-gates=EtcdRangeStream=" + streams);
  }

  @Test
  void apiserver134BecomesReadyAndHasEveryObject() throws Exception {
    assertEveryObjectIsListed(Cluster.programs().resolve("kube-apiserver"));
  }

  private static void assertEveryObjectIsListed(Path program, String... flags) throws Exception {
    try (Server store = Rowan.onSmallMachine();
        Client client = store.client()) {
      for (String name : NAMES) {
        String object =
            """
            {"apiVersion":"v1","kind":"ConfigMap","metadata":{"name":"%s","namespace":"default"},"data":{"a":"%s"}}\
            """
                .formatted(name, "x".repeat(900_000));
        var _ =
            client.kv().put(Requests.put("/registry/configmaps/default/" + name, object).build());
      }

      try (KubeApiserver apiserver = KubeApiserver.start(program, store, flags);
          KubernetesApi api = KubernetesApi.connect(apiserver)) {
        String cached = api.get("/api/v1/namespaces/default/configmaps?resourceVersion=0").body();

        assertThat(NAME.matcher(cached).results().map(MatchResult::group)).isEqualTo(NAMES);
      }
    }
  }
}
