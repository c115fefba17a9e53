package dev.rowan.server.config;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.rowan.cli.CommandLine;
import dev.rowan.cli.Invocation;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class FormerFlagsTest {
  private static Invocation.Serve serve(String line) throws UsageException {
    return (Invocation.Serve) CommandLine.parse(List.of(line.split(" ", -1)), Map.of(), false);
  }

  /**
   * kubeadm's manifests set --experimental-watch-progress-notify-interval, and kube-apiserver
   * depends on that setting.
   */
  @Test
  void experimentalFlagsAreMappedToTheirNewNames() throws Exception {
    Invocation.Serve serve =
        serve(
            "--experimental-warning-apply-duration 2s"
                + " --experimental-watch-progress-notify-interval=5s");

    assertThat(serve.config().monitoring().slowCommit()).hasSeconds(2);
    assertThat(serve.config().store().progressInterval()).hasSeconds(5);
    assertThat(serve.notes()).isEmpty();
  }

  @Test
  void obsoleteEtcdFlagsAreLoggedAsHavingNoEffect() throws Exception {
    Invocation.Serve serve =
        serve(
            "--experimental-initial-corrupt-check=true --enable-v2 --proxy off"
                + " --proxy-dial-timeout 1000 --logger=zap");

    assertThat(serve.notes())
        .containsExactly(
            new Flags.Note(
                "these flags have no effect in Rowan",
                "flags",
                "--enable-v2, --experimental-initial-corrupt-check, --logger,"
                    + " --proxy-dial-timeout"));
  }

  @ParameterizedTest
  @CsvSource({
    "--proxy=on, '--proxy is not supported by this version of Rowan: remove it, or set it to"
        + " off'",
    "--experimental-memory-mlock, '--experimental-memory-mlock is not supported by this version of"
        + " Rowan: remove it, or set it to false'",
    "--experimental-nonsense, unknown flag --experimental-nonsense"
  })
  void unsupportedOrUnknownFormerFlagsAreRejected(String line, String message) {
    assertThatThrownBy(() -> serve(line)).isInstanceOf(UsageException.class).hasMessage(message);
  }
}
