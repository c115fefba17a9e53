package dev.rowan.features.history.kubernetes;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.gson.JsonObject;
import com.google.gson.JsonParser;
import java.util.List;
import org.junit.jupiter.api.Test;

final class ManagedFieldsTest {
  private static ManagedFields managed(String manager, String time) {
    var entry = new JsonObject();
    entry.addProperty("manager", manager);
    entry.addProperty("time", time);
    return new ManagedFields(List.of(new ManagedFields.Entry(entry)));
  }

  @Test
  void changeIsNotAttributedToFieldManagerWithOlderTimestamp() {
    ManagedFields created = managed("kubectl-create", "2026-01-01T10:00:00Z");
    ManagedFields restored = managed("kubectl", "2026-01-01T11:00:00Z");

    assertThat(restored.managerOfChange(created, List.of(), false)).isEqualTo("kubectl");
    assertThat(created.managerOfChange(restored, List.of(), false)).isEmpty();
  }

  @Test
  void scalingIsAttributedToItsManagerAlthoughKubernetesRecordsNoTime() {
    ManagedFields created = managed("helm", "2026-01-01T10:00:00Z");
    JsonObject scale =
        JsonParser.parseString(
                """
                {"manager": "kubectl", "subresource": "scale", "fieldsV1": {"f:spec": {"f:replicas": {}}}}
                """)
            .getAsJsonObject();
    ManagedFields scaled =
        new ManagedFields(List.of(created.entries().getFirst(), new ManagedFields.Entry(scale)));
    List<String> replicas = List.of(".spec", ".replicas");

    assertThat(scaled.managerOfChange(created, replicas, false)).isEqualTo("kubectl");
    assertThat(scaled.managerOfChange(scaled, replicas, false)).isEqualTo("kubectl");
  }
}
