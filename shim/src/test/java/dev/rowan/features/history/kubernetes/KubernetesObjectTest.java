package dev.rowan.features.history.kubernetes;

import static java.util.Objects.requireNonNull;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import dev.rowan.base.kubernetes.KubernetesObject;
import java.util.Base64;
import java.util.List;
import java.util.Objects;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Tests decoding and printing on a few sample objects. KubernetesTypesIT compares the output for
 * every kind with that of Kubernetes.
 */
class KubernetesObjectTest {
  private static final String STATEFUL_SET =
      """
      azhzAAoWCgdhcHBzL3YxEgtTdGF0ZWZ1bFNldBKlAgotCgJkYhIAGgRzaG9wIgAqBDNmMWMyADgAQggIiMiS2QYQAFoJ
      CgNhcHASAmRiEuEBEgsKCQoDYXBwEgJkYhqQAQobCgASABoAIgAqADIAOABCAFoJCgNhcHASAmRiEnESUwoCZGISC3Bv
      c3RncmVzOjE4KgBCEQoPCgZtZW1vcnkSBQoDMUdpWhsKDxoNCgkIARAAGgNzcWwSABAAGAAgACgAMABqAHIAgAEAiAEA
      kAEAogEAGgAyAEIASgBSAFgAYABoAIIBAIoBAJoBAMIBACIzChQKBGRhdGESABoAIgAqADIAOABCABIXEhMSEQoHc3Rv
      cmFnZRIGCgQxMEdpGgAaAgoAKgJkYjIAOgIKAEgAGhAIABAAGAAgACgAMgA6AFgAGgAiAA==
      """;

  private static final String SECRET =
      """
      azhzAAoMCgJ2MRIGU2VjcmV0EjQKFgoCZGISABoEc2hvcCIAKgAyADgAQgASEgoIcGFzc3dvcmQSBnNlY3JldBoGT3Bh
      cXVlGgAiAA==
      """;

  @Test
  void jsonWithUnpairedSurrogateEscapeIsDecoded() {
    String json =
        """
        {"apiVersion":"example.com/v1","kind":"W","metadata":{"name":"w"},"spec":{"t":"cut \\ud83d"}}
        """;

    assertThat(ObjectYaml.of(stored(ByteString.copyFromUtf8(json.strip())), false))
        .contains("spec:", "cut ");
  }

  @Test
  void protobufObjectIsPrintedInKubectlFormat() {
    KubernetesObject object = stored(decode(STATEFUL_SET));

    assertThat(object.apiVersion()).isEqualTo("apps/v1");
    assertThat(object.kind()).isEqualTo("StatefulSet");
    assertThat(object.namespace()).isEqualTo("shop");
    assertThat(object.name()).isEqualTo("db");
    assertThat(object.uid()).isEqualTo("3f1c");
    assertThat(object.encryption()).isNull();
    assertThat(ObjectYaml.of(object, false))
        .isEqualTo(
            """
            apiVersion: apps/v1
            kind: StatefulSet
            metadata:
              creationTimestamp: "2026-12-18T03:10:00Z"
              labels:
                app: db
              name: db
              namespace: shop
              uid: 3f1c
            spec:
              selector:
                matchLabels:
                  app: db
              serviceName: db
              template:
                metadata:
                  labels:
                    app: db
                spec:
                  containers:
                  - image: postgres:18
                    name: db
                    readinessProbe:
                      tcpSocket:
                        port: sql
                    resources:
                      limits:
                        memory: 1Gi
              updateStrategy: {}
              volumeClaimTemplates:
              - apiVersion: v1
                kind: PersistentVolumeClaim
                metadata:
                  name: data
                spec:
                  resources:
                    requests:
                      storage: 10Gi
                status: {}
            status:
              availableReplicas: 0
              replicas: 0
            """);
  }

  @Test
  void customResourceIsPrintedWithoutManagedFields() {
    KubernetesObject object =
        stored(
            """
            {"apiVersion":"example.com/v1","kind":"Shop","spec":{"open":true},
             "metadata":{"name":"a","managedFields":[{"manager":"kubectl"}]}}
            """);

    assertThat(object.kind()).isEqualTo("Shop");
    assertThat(ObjectYaml.of(object, false))
        .isEqualTo(
            """
            apiVersion: example.com/v1
            kind: Shop
            metadata:
              name: a
            spec:
              open: true
            """);
  }

  @ParameterizedTest
  @CsvSource({
    "k8s:enc:aescbc:v1:key1:\u0001\u0002, aescbc:v1:key1",
    "k8s:enc:kms:v2:vault:0:, kms:v2:vault",
    "k8s:enc:new:, new",
    "k8s:enc:, an unknown provider",
  })
  void encryptedObjectReportsItsProvider(String value, String provider) {
    KubernetesObject object = stored(value);

    assertThat(object.encryption()).isEqualTo(provider);
    assertThat(object.kind()).isEmpty();
    assertThat(ObjectYaml.of(object, true))
        .isEqualTo(
            "# kube-apiserver has encrypted this object with %s: %s bytes.\n"
                .formatted(provider, value.length()));
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "",
        "text",
        "{}",
        "{\"kind\":\"A\"}",
        "{\"kind\":[1],\"apiVersion\":2}",
        "{\"kind\":\"A\",\"apiVersion\":\"v1\"",
        "{\"kind\":\"A\",\"apiVersion\":\"v1\"}x",
        "k8s\0",
        "k8s\0garbage"
      })
  void nonKubernetesValuesAreNotRecognizedAsObjects(String value) {
    assertThat(KubernetesObject.of(ByteString.copyFromUtf8(value))).isNull();
  }

  @Test
  void unknownKindIsShownAsBytes() {
    ByteString message = decode(SECRET).substring(4);
    ByteString renamed =
        ByteString.copyFromUtf8("k8s\0")
            .concat(ByteString.copyFromUtf8(message.toStringUtf8().replace("Secret", "Tercet")));

    assertThat(ObjectYaml.of(stored(renamed), false))
        .isEqualTo(
            """
            apiVersion: v1
            kind: Tercet
            metadata:
              name: db
              namespace: shop
            # Rowan can't decode the other fields: 52 bytes.
            # 0a160a02646212001a0473686f7022002a0032003800420012120a0870617373
            # 776f726412067365637265741a064f7061717565
            """);
  }

  @Test
  void secretValuesAreHiddenUnlessRequested() {
    KubernetesObject secret = stored(decode(SECRET));

    assertThat(ObjectYaml.of(secret, true)).contains("  password: c2VjcmV0\n");
    assertThat(ObjectYaml.of(secret, false)).contains("  password: (hidden)\n");
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "{data: {b: c3Vy}}",
        "sur",
        "a-token-is-longer-than-any-note-that-somebody-would-want-to-read-in-a-list-of-annotations"
            + "-and-has-no-spaces"
      })
  void copiesOfSecretsInAnnotationsAreHiddenToo(String copy) {
    KubernetesObject secret =
        stored(
            """
            {"apiVersion":"v1","kind":"Secret","data":{"b":"c3Vy","empty":""},
             "metadata":{"name":"a","annotations":{"copy":"%s","note":"kept"}}}
            """
                .formatted(copy));

    assertThat(ObjectYaml.of(secret, false)).contains("copy: (hidden)\n", "note: kept\n");
    assertThat(ObjectYaml.of(secret, true)).contains(copy);
  }

  /** A hex dump of the Secret would reveal its values, which are otherwise redacted. */
  @Test
  void damagedSecretIsNotShownAsBytes() {
    byte[] damaged = decode(SECRET).toByteArray();
    damaged[42] = 0x7F;
    KubernetesObject secret = stored(ByteString.copyFrom(damaged));

    assertThat(ObjectYaml.of(secret, false)).endsWith("can't decode the other fields: 52 bytes.\n");
    assertThat(ObjectYaml.of(secret, true)).contains("\n# 0a16");
  }

  private static ByteString decode(String base64) {
    return ByteString.copyFrom(Base64.getMimeDecoder().decode(base64));
  }

  private static KubernetesObject stored(String value) {
    return stored(ByteString.copyFromUtf8(value));
  }

  private static KubernetesObject stored(ByteString value) {
    return Objects.requireNonNull(KubernetesObject.of(value));
  }

  private static ByteString report(int padding) {
    return ByteString.copyFromUtf8(
        "{\"apiVersion\":\"a/v1\",\"kind\":\"Report\",\"spec\":\"%s\"}"
            .formatted("x".repeat(padding)));
  }

  @Test
  void compressedValueIsDecodedUpToTheSizeLimit() {
    ByteString largest = report((1536 << 10) - report(0).size());

    for (ByteString value : List.of(Frames.stored(largest), Frames.deflated(largest))) {
      assertThat(requireNonNull(KubernetesObject.of(value)).content()).isEqualTo(largest);
    }
    assertThat(KubernetesObject.of(Frames.deflated(largest.concat(ByteString.fromHex("20")))))
        .isNull();
  }

  @Test
  void damagedOrUnknownCompressedValueIsNoObject() {
    ByteString object = report(1000);
    ByteString whole = Frames.deflated(object);

    assertThat(
            List.of(
                Frames.deflated(object, object.size() - 1),
                Frames.deflated(object, object.size() + 1),
                Frames.deflated(object, -1),
                Frames.frame(2, whole.substring(9)),
                whole.substring(0, whole.size() - 5),
                whole.substring(0, 9),
                whole.substring(0, 5)))
        .allSatisfy(value -> assertThat(KubernetesObject.of(value)).isNull());
  }
}
