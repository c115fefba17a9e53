package dev.rowan.it.clients;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.gson.JsonObject;
import com.google.gson.JsonParser;
import com.google.protobuf.ByteString;
import dev.rowan.base.kubernetes.KubernetesObject;
import dev.rowan.features.history.kubernetes.ObjectYaml;
import dev.rowan.harness.Suite;
import dev.rowan.it.GoProgram;
import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.util.Base64;
import java.util.List;
import java.util.Objects;
import org.assertj.core.api.SoftAssertions;
import org.junit.jupiter.api.Test;

/**
 * Tests that Rowan decodes every kind in the latest Kubernetes release exactly as Kubernetes itself
 * does.
 */
@Suite.Clients
final class KubernetesTypesIT {
  @Test
  void bundledTypeTableMatchesKubernetesTypes() throws IOException {
    try (InputStream table = KubernetesObject.class.getResourceAsStream("types.txt")) {
      assertThat(new String(table.readAllBytes(), StandardCharsets.UTF_8))
          .as(
              "in integration-tests/go: go run ./cmd/kubetypes >"
                  + " ../../shim/src/main/resources/dev/rowan/base/kubernetes/types.txt")
          .isEqualTo(kubetypes());
    }
  }

  @Test
  void yamlOfEveryKindMatchesKubectlOutput() {
    SoftAssertions all = new SoftAssertions();
    List<String> samples = kubetypes("-samples").lines().toList();
    for (String line : samples) {
      JsonObject sample = JsonParser.parseString(line).getAsJsonObject();
      byte[] stored = Base64.getDecoder().decode(sample.get("stored").getAsString());
      KubernetesObject object = KubernetesObject.of(ByteString.copyFrom(stored));
      all.assertThat(ObjectYaml.of(Objects.requireNonNull(object), true))
          .as(sample.get("name").getAsString())
          .isEqualTo(sample.get("yaml").getAsString());
    }
    all.assertAll();
    assertThat(samples).hasSizeGreaterThan(500);
  }

  private static String kubetypes(String... arguments) {
    Program run = Program.run(GoProgram.KUBETYPES, "", List.of(arguments));
    assertThat(run.status()).as(run.output()).isZero();
    return run.output();
  }
}
