package dev.rowan.cli.inspect;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class KeyNamesTest {
  @ParameterizedTest
  @CsvSource({
    "deployments/default/web, /registry/deployments/default/web",
    "nodes/one, /registry/minions/one",
    "services/default/web, /registry/services/specs/default/web",
    "widgets.example.com/default/a, /registry/example.com/widgets/default/a"
  })
  void objectsOfKubernetesHaveTheirNamesOfKubectl(String text, String key) {
    assertThat(KeyNames.of(text, false)).extracting(KeyNames.Keys::name).containsExactly(text, key);
  }

  @Test
  void aSlashAtTheEndMakesAPrefix() {
    assertThat(KeyNames.of("/a/", false)).noneMatch(KeyNames.Keys::single).hasSize(1);
    assertThat(KeyNames.of("/a", false)).allMatch(KeyNames.Keys::single).hasSize(1);
    assertThat(KeyNames.of("", false).getFirst().name()).isEqualTo("/registry/");
  }
}
