package dev.rowan.features.history.kubernetes;

import static dev.rowan.features.history.kubernetes.ExpensiveValues.field;
import static dev.rowan.features.history.kubernetes.ExpensiveValues.joined;
import static dev.rowan.features.history.kubernetes.ExpensiveValues.list;
import static dev.rowan.features.history.kubernetes.ExpensiveValues.nested;
import static dev.rowan.features.history.kubernetes.ExpensiveValues.utf8;
import static dev.rowan.features.history.kubernetes.ExpensiveValues.widget;
import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.params.provider.Arguments.argumentSet;

import com.google.protobuf.ByteString;
import dev.rowan.base.kubernetes.KubernetesObject;
import java.util.Objects;
import java.util.Random;
import java.util.concurrent.Callable;
import java.util.concurrent.FutureTask;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.MethodSource;

class DecodeBudgetTest {
  private static final String YAML = "apiVersion: v1\nkind: ConfigMap\nmetadata: {name: c}\n";

  static Stream<Arguments> valueExceedingDecodingLimitIsShownAsBytesWithExplanation() {
    String levels = "it is nested deeper than 320 levels";
    String memory = "its fields need more than 32 MiB of memory";
    return Stream.of(
        argumentSet("deep JSON", widget(nested(320, "1")), levels),
        argumentSet("deeper than Kubernetes allows", widget(nested(20_000, "1")), levels),
        argumentSet("deep YAML", utf8(YAML + "a: " + "[".repeat(100_000)), levels),
        argumentSet("deep protobuf", schema(600), "it is nested deeper than 200 levels"),
        argumentSet(
            "indentation", widget(nested(240, list("0", 20_000))), "its YAML is larger than 8 MiB"),
        argumentSet("empty objects", widget(list("{}", 400_000)), memory),
        argumentSet("empty messages", ExpensiveValues.emptyContainers(200_000), memory),
        argumentSet("aliases", ExpensiveValues.aliases(), memory),
        argumentSet("size", widget('"' + "a".repeat(8 << 20) + '"'), "it is larger than 8 MiB"));
  }

  @ParameterizedTest
  @MethodSource
  void valueExceedingDecodingLimitIsShownAsBytesWithExplanation(ByteString value, String reason)
      throws Exception {
    KubernetesObject object = stored(value);

    String yaml = onServersStack(() -> ObjectYaml.of(object, false));

    assertThat(yaml.substring(0, 300)).contains(", because " + reason);
    assertThat(yaml.length()).as("has the bytes").isGreaterThan(value.size());
    assertThat(onServersStack(() -> manifest(object)))
        .startsWith("# Left out, because " + reason + ": " + object.apiVersion())
        .endsWith(object.name() + "\n");
  }

  static Stream<Arguments> valueWithinLimitsIsPrintedAsManifest() {
    String property = "\"p%s\":{\"type\":\"string\",\"description\":\"What the field is for.\"}";
    Random random = new Random(1);
    return Stream.of(
        argumentSet("deep JSON", widget(nested(318, "{\"last\":1}"))),
        argumentSet("deep YAML", utf8(YAML + "spec: " + nested(318, "{\"last\":1}"))),
        argumentSet("deep protobuf", schema(195)),
        argumentSet(
            "deep JSON in deep protobuf",
            schema(95, field(8, field(1, utf8(nested(150, "\"last\"")))))),
        argumentSet(
            "a large schema",
            widget(nested(30, "{" + joined(22_000, property::formatted) + ",\"last\":1}"))),
        argumentSet("a long list", widget("{\"last\":" + list("0", 740_000) + "}")),
        argumentSet("many lines", widget("{\"last\":\"" + "a\\n".repeat(1 << 19) + "\"}")),
        argumentSet(
            "extreme numbers",
            widget("{\"last\":[1e999999999,1e-999999999,1e99999999999," + "9".repeat(999) + "]}")),
        argumentSet(
            "keys that kubectl's order puts in a circle",
            widget(
                "{\"last\":1,"
                    + joined(5000, _ -> "\"" + Long.toString(random.nextInt(9999), 11) + "\":1")
                    + "}")));
  }

  @ParameterizedTest
  @MethodSource
  void valueWithinLimitsIsPrintedAsManifest(ByteString value) throws Exception {
    String manifest = onServersStack(() -> manifest(stored(value)));

    assertThat(manifest.substring(0, 11)).isEqualTo("apiVersion:");
    assertThat(manifest.contains("last")).isTrue();
  }

  @Test
  void undecodableObjectIsReportedByItsKey() {
    Manifests manifests = new Manifests(true);
    manifests.skip(utf8("/registry/a\n"), utf8("{\"apiVersion\":\"v1\",\"kind\":"));
    manifests.skip(utf8("/registry/health"), utf8("{\"health\":\"true\"}"));

    assertThat(StoredObjects.documents(manifests))
        .containsExactly("# Left out, because Rowan can't decode it: /registry/a\\n\n");
  }

  /** Returns a CustomResourceDefinition whose schema nests "not" to the given depth. */
  private static ByteString schema(int levels) {
    return schema(levels, field(4, utf8("last")));
  }

  private static ByteString schema(int levels, ByteString innermost) {
    ByteString schema = innermost;
    for (int i = 0; i < levels; i++) {
      schema = field(28, schema);
    }
    ByteString spec = field(2, field(7, field(4, field(1, schema))));
    return ExpensiveValues.protobuf(
        "apiextensions.k8s.io/v1",
        "CustomResourceDefinition",
        field(1, field(1, utf8("d"))).concat(spec));
  }

  private static KubernetesObject stored(ByteString value) {
    return Objects.requireNonNull(KubernetesObject.of(value));
  }

  private static String manifest(KubernetesObject object) {
    Manifests manifests = new Manifests(true);
    manifests.add(object, 0);
    return StoredObjects.documents(manifests).getFirst();
  }

  private static String onServersStack(Callable<String> work) throws Exception {
    FutureTask<String> task = new FutureTask<>(work);
    Thread.ofPlatform().stackSize(512 << 10).start(task);
    return task.get();
  }
}
