package dev.rowan.server.config;

import static org.assertj.core.api.Assertions.assertThat;

import dev.rowan.cli.CommandLine;
import dev.rowan.cli.Invocation;
import dev.rowan.features.quorum.QuorumConfig;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Tests that a member can be started with the variables that etcdctl member add prints. */
class AddedMembersTest {
  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      value = {
        "d | a=http://a:1,d=http://d:1 | [http://a:1]",
        "d | =http://b:1,d=http://d:1,=https://c:1 | [http://b:1, https://c:1]",
        "d | a=http://a:1,a=unix://a:2,d=http://d:1,d=http://d:1 | [http://a:1, unix://a:2]",
        "d | d=http://a:1,d=http://d:1 | [http://a:1]",
        "d=e | a=b=http://a:1,d=e=http://d:1 | [http://a:1]",
        "d, e | a,b=http://a:1,d, e=http://d:1 | [http://a:1]",
        "d | a=http://a:1/,b=nonsense,=http://:1,d=http://d:1 | [http://a:1]"
      })
  void memberListWithUnusualNamesAndUrlsIsAccepted(String name, String list, String others)
      throws Exception {
    QuorumConfig quorum = quorum(name, list, "http://d:1", "existing");

    assertThat(quorum.name()).isEqualTo(name);
    assertThat(quorum.self().peerUrls()).hasToString("[http://d:1]");
    assertThat(quorum.others().stream().flatMap(other -> other.peerUrls().stream()).toList())
        .hasToString(others);
  }

  @Test
  void quotesAroundPrintedVariablesAreStripped() throws Exception {
    QuorumConfig quoted =
        quorum("\"d\\\"\"", "\"a=http://a:1,d\\\"=http://d:1\"", "\"http://d:1\"", "\"existing\"");

    assertThat(quoted)
        .isEqualTo(quorum("d\"", "a=http://a:1,d\"=http://d:1", "http://d:1", "existing"));
  }

  private static QuorumConfig quorum(String name, String list, String urls, String state)
      throws UsageException {
    Map<String, String> env =
        Map.of(
            "ETCD_NAME", name,
            "ETCD_INITIAL_CLUSTER", list,
            "ETCD_INITIAL_ADVERTISE_PEER_URLS", urls,
            "ETCD_INITIAL_CLUSTER_STATE", state);
    var serve = (Invocation.Serve) CommandLine.parse(List.of(), env, false);
    return Objects.requireNonNull(serve.config().quorum());
  }
}
