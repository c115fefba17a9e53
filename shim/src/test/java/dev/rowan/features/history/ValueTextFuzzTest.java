package dev.rowan.features.history;

import static dev.rowan.features.history.kubernetes.ExpensiveValues.field;
import static dev.rowan.features.history.kubernetes.ExpensiveValues.protobuf;
import static dev.rowan.features.history.kubernetes.ExpensiveValues.utf8;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.common.collect.Streams;
import com.google.protobuf.ByteString;
import dev.rowan.base.kubernetes.KubernetesObject;
import dev.rowan.features.history.kubernetes.ControlCharacters;
import dev.rowan.features.history.kubernetes.ExpensiveValues;
import dev.rowan.features.history.kubernetes.Manifest;
import dev.rowan.features.history.kubernetes.Manifests;
import dev.rowan.features.history.kubernetes.RelatedNames;
import dev.rowan.fuzz.FuzzContract;
import dev.rowan.proto.rowanpb.ValueForm;
import java.util.ArrayList;
import java.util.List;

/**
 * Checks that any value can be formatted as text and as a manifest, and that no manifest contains
 * control characters.
 */
class ValueTextFuzzTest extends FuzzContract {
  @Override
  protected List<byte[]> samples() {
    List<byte[]> samples =
        new ArrayList<>(
            texts(
                """
                {"apiVersion":"apiextensions.k8s.io/v1beta1","kind":"CustomResourceDefinition",
                 "metadata":{"name":"a","finalizers":["b"],"ownerReferences":[{"uid":"c"}]},
                 "spec":{"versions":[{"name":"v1"}],"additionalPrinterColumns":[{"JSONPath":"a"}],
                 "validation":{"maximum":1.5e3}}}
                """,
                """
                {"apiVersion":"extensions/v1beta1","kind":"Ingress","metadata":{"name":"a"},
                 "spec":{"backend":{"serviceName":"a\\u202e\\r","servicePort":80}}}
                """,
                """
                apiVersion: apps/v1
                kind: StatefulSet
                metadata: &m {name: a, finalizers: [b]}
                spec:
                  volumeClaimTemplates:
                  - metadata: *m
                    text: |
                      line
                    other: ["\\e\\x9b", !!str 1, 1e3, ~]
                """,
                """
                apiVersion: v1
                data: {a: c3Vy}
                kind: Secret
                metadata: {name: a, annotations: {b: sur}}
                """));
    ByteString time = field(8, ByteString.fromHex("08ffffffffffffffff7f"));
    ByteString metadata = field(1, field(1, utf8("a")).concat(time));
    samples.add(protobuf("v1", "Pod", metadata).toByteArray());
    samples.add(ExpensiveValues.emptyContainers(3).toByteArray());
    samples.add(
        protobuf("apps/v1", "ControllerRevision", field(2, field(1, utf8("{\"a\":[1]}"))))
            .toByteArray());
    samples.add(ByteString.fromHex("d9d9f7a1446b696e6446536563726574").toByteArray());
    return samples;
  }

  @Override
  protected List<String> tokens() {
    return List.of(
        "{}",
        "[]",
        "null",
        "[[[[",
        "1e999999999",
        "\"a\":",
        "\\ud800",
        "\u202e",
        "\u0085",
        "- ",
        "&a ",
        "*a ",
        "*m",
        "? ",
        "---\n",
        "%TAG ! a\n",
        "!a ",
        "\\U99999999",
        "Secret");
  }

  @Override
  protected void read(byte[] input) {
    ByteString value = ByteString.copyFrom(input);
    var _ = ValueTextTest.row("/a", value, ValueForm.TEXT, false);
    Manifests manifests = new Manifests(false);
    KubernetesObject object = KubernetesObject.of(value);
    if (object == null) {
      manifests.skip(value, value);
    } else {
      var _ = RelatedNames.of(object);
      manifests.add(object, 0);
    }
    Streams.stream(manifests.iterator())
        .map(Manifest::yaml)
        .map(yaml -> yaml.replace('\n', ' ').replace('\t', ' '))
        .forEach(yaml -> assertThat(ControlCharacters.replace(yaml, _ -> "")).isEqualTo(yaml));
  }
}
