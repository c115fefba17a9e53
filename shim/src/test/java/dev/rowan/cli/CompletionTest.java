package dev.rowan.cli;

import static org.assertj.core.api.Assertions.assertThat;

import dev.rowan.harness.Exec;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class CompletionTest {
  @ParameterizedTest
  @CsvSource({
    "sta, status",
    "status --clu, --cluster",
    "--history-ret, --history-retention",
    "help und, undelete",
    "backup ve, verify",
    "--name a --quota-p, --quota-policy"
  })
  void bashCompletesCommandsAndTheirFlags(String typed, String expected) throws Exception {
    var script =
        (Invocation.Print) CommandLine.parse(List.of("completion", "bash"), Map.of(), false);
    String complete =
        "COMP_WORDS=(rowan $0); COMP_CWORD=$((${#COMP_WORDS[@]} - 1)); _rowan; echo \"${COMPREPLY[@]}\"";

    assertThat(Exec.output("bash", "-c", script.text() + complete, typed).strip())
        .isEqualTo(expected);
  }
}
