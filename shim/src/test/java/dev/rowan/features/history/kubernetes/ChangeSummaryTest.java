package dev.rowan.features.history.kubernetes;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import dev.rowan.proto.rowanpb.Difference;
import dev.rowan.proto.rowanpb.Explanation;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class ChangeSummaryTest {
  private static final ByteString KEY = ByteString.copyFromUtf8("/registry/deployments/shop/web");

  /**
   * A template for a Deployment. Its parameters are the image, the generation, the seconds part of
   * each field manager's timestamp, and the number of ready pods.
   */
  private static final String WEB =
      """
      {"apiVersion": "apps/v1", "kind": "Deployment", "spec": {"containers": [{"name": "web", "image": "%s"}]},
       "metadata": {"name": "web", "generation": %s, "managedFields": [
        {"manager": "helm", "time": "2026-12-18T03:10:0%sZ", "fieldsV1": {"f:spec": {"f:containers": {
          "k:{\\"name\\":\\"web\\"}": {"f:image": {}}}}}},
        {"manager": "controller", "time": "2026-12-18T03:10:0%sZ", "subresource": "status",
         "fieldsV1": {"f:status": {"f:ready": {}}}}]}, "status": {"ready": %s}}
      """;

  private static Explanation between(ByteString key, String before, String after) {
    return ChangeSummary.of(
            key, ByteString.copyFromUtf8(before), ByteString.copyFromUtf8(after), false)
        .build();
  }

  /**
   * In the second case, the field manager makes two changes within one second, so its timestamp
   * stays the same.
   */
  @ParameterizedTest
  @ValueSource(ints = {2, 1})
  void summaryReportsChangedFieldAndItsManager(int second) {
    Explanation change =
        between(KEY, WEB.formatted("1.20", 1, 1, 1, 0), WEB.formatted("1.30", 2, second, 1, 0));

    assertThat(change.getDifferencesList())
        .containsExactly(
            Difference.newBuilder()
                .setPath("spec.containers[web].image")
                .setField("image")
                .setText("1.20 → 1.30")
                .build());
    assertThat(change.getManager()).isEqualTo("helm");
    assertThat(change.getStatusOnly()).isFalse();
  }

  @Test
  void statusChangeIsMarkedAsStatusOnly() {
    Explanation change =
        between(KEY, WEB.formatted("1.20", 1, 1, 1, 0), WEB.formatted("1.20", 1, 1, 2, 3));

    assertThat(change.getStatusOnly()).isTrue();
    assertThat(change.getManager()).isEqualTo("controller");
  }

  /**
   * If no field manager owns the replicas field, kubectl scale changes it without adding a
   * managedFields entry.
   */
  @Test
  void changeIsNotAttributedToManagerOfSimilarlyNamedField() {
    String scaled =
        WEB.formatted("1", 1, 1, 5, 0).replace("\"spec\": {", "\"spec\": {\"ready\": %s, ");

    assertThat(between(KEY, scaled.formatted(1), scaled.formatted(0)).getManager()).isEmpty();
  }

  @Test
  void addedOrRemovedListItemIsReportedAsOneDifference() {
    String before = WEB.formatted("1", 1, 1, 1, 0);
    String after =
        before.replace(
            "\"image\": ", "\"env\": [{\"name\": \"LOG\", \"value\": \"debug\"}], \"image\": ");

    assertThat(between(KEY, before, after).getDifferencesList())
        .extracting(each -> each.getPath() + ": " + each.getText())
        .containsExactly("spec.containers[web].env[LOG]: added");
    assertThat(between(KEY, after, before).getDifferences(0).getText()).isEqualTo("removed");
  }

  @Test
  void noManagerIsReportedIfManagedFieldsAreInconclusive() {
    assertThat(
            between(KEY, WEB.formatted("1.20", 1, 1, 5, 0), WEB.formatted("1.30", 2, 1, 5, 0))
                .getManager())
        .isEmpty();
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "{\"apiVersion\": \"v1\", \"kind\": \"Secret\", \"data\": {\"a\": \"%1$s\"}, \"metadata\": {\"annotations\": {\"copy\": \"%1$s\"}}}",
        "{\"apiVersion\": \"v1\", \"kind\": \"Secret\", \"stringData\": {\"a\": \"%s\"}}",
        "damaged: %s"
      })
  void summaryDoesNotRevealSecretValues(String secret) {
    Explanation change =
        between(
            ByteString.copyFromUtf8("/registry/secrets/shop/a"),
            secret.formatted("b2xk"),
            secret.formatted("bmV3"));

    assertThat(change.toString()).doesNotContain("b2xk", "bmV3");
  }

  @Test
  void nonKubernetesValuesAreComparedAsText() {
    assertThat(between(KEY, "red", "green").getDifferences(0).getText()).isEqualTo("red → green");
  }
}
