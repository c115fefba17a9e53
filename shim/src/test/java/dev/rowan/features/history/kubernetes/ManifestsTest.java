package dev.rowan.features.history.kubernetes;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import dev.rowan.base.kubernetes.KubernetesObject;
import java.util.List;
import java.util.Objects;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

class ManifestsTest {
  @ParameterizedTest
  @CsvSource({
    "Deployment, ReplicaSet, '{paused: true}', '{}', 3",
    "Deployment, ReplicaSet, '{}', '{}', 1",
    "StatefulSet, Pod, '{updateStrategy: {rollingUpdate: {partition: 1}}}', '{currentRevision: old, updateRevision: new}', 2",
    "StatefulSet, Pod, '{updateStrategy: {rollingUpdate: {partition: 1}}}', '{currentRevision: new, updateRevision: new}', 1",
    "StatefulSet, Pod, '{updateStrategy: {type: OnDelete}}', '{currentRevision: old, updateRevision: new}', 2",
    "StatefulSet, Pod, '{}', '{currentRevision: old, updateRevision: new}', 1",
    "DaemonSet, Pod, '{updateStrategy: {type: OnDelete}}', '{currentNumberScheduled: 2}', 3",
  })
  void rolloutOnHoldIsRestoredWithItsPodsOrReplicaSets(
      String kind, String dependentKind, String spec, String status, int documents) {
    String dependent =
        """
        ---
        apiVersion: %s
        kind: %s
        metadata:
          name: web-%4$s
          labels: {controller-revision-hash: %4$s}
          ownerReferences: [{apiVersion: apps/v1, kind: %3$s, name: web, uid: u, controller: true}]
        """;
    String version = dependentKind.equals("Pod") ? "v1" : "apps/v1";

    List<String> manifests =
        StoredObjects.manifests(
            "{apiVersion: apps/v1, kind: %s, metadata: {name: web, uid: u}, spec: %s, status: %s}%n"
                    .formatted(kind, spec, status)
                + dependent.formatted(version, dependentKind, kind, "old")
                + dependent.formatted(version, dependentKind, kind, "new"));

    assertThat(manifests).hasSize(documents).noneMatch(each -> each.contains("ownerReferences"));
  }

  private static final String SHOP =
      """
      {apiVersion: example.com/v1, kind: Shop, metadata: {name: a, uid: shop}}
      ---
      {apiVersion: apps/v1, kind: Deployment, metadata: {name: a, uid: deployment}}
      ---
      apiVersion: apps/v1
      kind: ReplicaSet
      metadata: {name: a-1, uid: set, ownerReferences: [{kind: Deployment, uid: deployment, controller: true}]}
      ---
      apiVersion: v1
      kind: Pod
      metadata: {name: a-1-1, uid: pod, ownerReferences: [{kind: ReplicaSet, uid: set, controller: true}]}
      ---
      apiVersion: v1
      kind: Secret
      metadata: {name: a, ownerReferences: [{uid: shop, controller: true}]}
      """;

  private static final String CLAIM =
      """
      {apiVersion: v1, kind: PersistentVolumeClaim, spec: {volumeName: disk},
        metadata: {name: a, annotations: {pv.kubernetes.io/bound-by-controller: "yes"}}}
      """;

  private static final String VOLUME =
      """
      apiVersion: v1
      kind: PersistentVolume
      metadata: {name: disk, deletionTimestamp: "2026-12-18T03:10:00Z"}
      spec: {persistentVolumeReclaimPolicy: %s}
      """;

  @Test
  void objectsAreOrderedAfterTheirDependencies() {
    List<String> documents =
        StoredObjects.manifests(
            """
            {apiVersion: admissionregistration.k8s.io/v1, kind: ValidatingWebhookConfiguration,
              metadata: {name: a}}
            ---
            {apiVersion: example.com/v1, kind: Service, metadata: {name: a}}
            ---
            {apiVersion: apps/v1, kind: Deployment, metadata: {name: a}}
            ---
            {apiVersion: v1, kind: ConfigMap, metadata: {name: b}}
            ---
            {apiVersion: v1, kind: ConfigMap, metadata: {name: a}}
            ---
            {apiVersion: v1, kind: Namespace, metadata: {name: a}}
            ---
            {apiVersion: apiextensions.k8s.io/v1beta1, kind: CustomResourceDefinition,
              metadata: {name: a}}
            """);

    assertThat(documents.stream().map(ManifestsTest::kindAndName))
        .containsExactly(
            "CustomResourceDefinition a",
            "Namespace a",
            "ConfigMap a",
            "ConfigMap b",
            "Deployment a",
            "Service a",
            "ValidatingWebhookConfiguration a");
  }

  @Test
  void objectsThatAControllerRecreatesAreOmitted() {
    List<String> documents = StoredObjects.manifests(SHOP);

    assertThat(documents.stream().map(ManifestsTest::kindAndName))
        .containsExactly("Secret a", "Deployment a", "Shop a");
    assertThat(documents).noneMatch(document -> document.contains("ownerReferences"));
  }

  @Test
  void referenceToExistingOwnerIsKept() {
    Manifests manifests = new Manifests(true);
    List<KubernetesObject> objects = StoredObjects.objects(SHOP);
    manifests.addExisting(objects.getFirst());
    manifests.add(objects.getLast(), 0);

    assertThat(StoredObjects.documents(manifests))
        .containsExactly(
            """
            apiVersion: v1
            kind: Secret
            metadata:
              name: a
              ownerReferences:
              - controller: true
                uid: shop
            """);
  }

  @Test
  void podIsRestoredIfItsControllerIsNotRestored() {
    Manifests manifests = new Manifests(true);
    manifests.add(StoredObjects.objects(SHOP).get(3), 0);

    assertThat(StoredObjects.documents(manifests)).hasSize(1);
  }

  @ParameterizedTest
  @CsvSource({"Always, 1", "OnFailure, 0", "Never, 0"})
  void deletedPodIsRestoredOnlyIfRestartPolicyIsAlways(String restartPolicy, int kept) {
    assertThat(
            StoredObjects.manifests(
                """
                apiVersion: v1
                kind: Pod
                metadata: {name: a, deletionTimestamp: "2026-12-18T03:10:00Z"}
                spec: {restartPolicy: %s}
                status: {phase: Failed}
                """
                    .formatted(restartPolicy)))
        .filteredOn(document -> !document.startsWith("# Left out, because it had finished"))
        .hasSize(kept);
  }

  @Test
  void pvcStaysBoundToVolumeThatIsAlsoRestored() {
    assertThat(StoredObjects.manifests(CLAIM + "---\n" + VOLUME.formatted("Retain")))
        .hasSize(2)
        .last()
        .asString()
        .contains("volumeName: disk");
  }

  @Test
  void pvcIsUnboundFromVolumeWhoseDiskWasDeleted() {
    assertThat(
            String.join("", StoredObjects.manifests(CLAIM + "---\n" + VOLUME.formatted("Delete"))))
        .contains("a new, empty one", "its disk was deleted with it: PersistentVolume disk")
        .doesNotContain("volumeName");
  }

  @Test
  void pvcStaysBoundToRetainedVolume() {
    Manifests manifests = new Manifests(true);
    StoredObjects.objects(CLAIM).forEach(each -> manifests.add(each, 0));
    StoredObjects.objects(
            VOLUME.formatted("Retain").replace("deletionTimestamp", "creationTimestamp"))
        .forEach(manifests::addExisting);

    assertThat(StoredObjects.documents(manifests))
        .singleElement()
        .asString()
        .contains("volumeName: disk", "claimRef");
  }

  @ParameterizedTest
  @CsvSource({
    "example.com/v1, Cluster",
    "apps.kruise.io/v1beta1, StatefulSet",
    "apps/v1, Deployment"
  })
  void ownedObjectIsRestoredUnlessBuiltInControllerRecreatesIt(String version, String kind) {
    String objects =
        """
        {apiVersion: %1$s, kind: %2$s, metadata: {name: a, uid: owner}}
        ---
        {apiVersion: v1, kind: Pod,
          metadata: {name: b, ownerReferences: [{apiVersion: %1$s, kind: %2$s, name: a, uid: owner, controller: true}]}}
        """
            .formatted(version, kind);

    assertThat(StoredObjects.manifests(objects))
        .hasSize(2)
        .first()
        .asString()
        .contains("a second run adds");
  }

  @ParameterizedTest
  @CsvSource({"Suspended, 2", "Complete, 1"})
  void jobOfCronJobIsRestoredOnlyIfUnfinished(String condition, int kept) {
    assertThat(
            StoredObjects.manifests(
                """
                {apiVersion: batch/v1, kind: CronJob, metadata: {name: a, uid: cron}}
                ---
                apiVersion: batch/v1
                kind: Job
                metadata: {name: b, ownerReferences: [{kind: CronJob, name: a, uid: cron, controller: true}]}
                status: {conditions: [{type: %s, status: "True"}]}
                """
                    .formatted(condition)))
        .hasSize(kept);
  }

  @Test
  void everyObjectHasAReportEntry() {
    Manifests manifests = new Manifests(true);
    StoredObjects.objects(SHOP).forEach(each -> manifests.add(each, 0));

    assertThat(StoredObjects.all(manifests))
        .map(each -> Objects.requireNonNull(each.entry()))
        .map(entry -> Manifest.title(entry) + " " + entry.getFate())
        .containsExactlyInAnyOrder(
            "Shop a INCLUDED",
            "Secret a INCLUDED",
            "Deployment a INCLUDED",
            "ReplicaSet a-1 GENERATED",
            "Pod a-1-1 GENERATED");
  }

  @Test
  void limitsAndPoliciesAreOrderedAfterObjectsTheyCouldReject() {
    List<String> documents =
        StoredObjects.manifests(
            """
            {apiVersion: kyverno.io/v1, kind: Policy, metadata: {name: a}}
            ---
            {apiVersion: v1, kind: ResourceQuota, metadata: {name: a}}
            ---
            {apiVersion: v1, kind: LimitRange, metadata: {name: a}, spec: {limits: [{default: {cpu: 1}, max: {cpu: 2}}]}}
            ---
            {apiVersion: v1, kind: Namespace, metadata: {name: a, labels: {pod-security.kubernetes.io/enforce: restricted}}}
            ---
            {apiVersion: zoo.example.com/v1, kind: Zebra, metadata: {name: a}}
            ---
            {apiVersion: apps/v1, kind: Deployment, metadata: {name: a}}
            ---
            {apiVersion: v1, kind: Pod, metadata: {name: a}}
            """);

    assertThat(
            documents.stream().map(document -> StoredObjects.objects(document).getFirst().kind()))
        .containsExactly(
            "Namespace",
            "Pod",
            "LimitRange",
            "Deployment",
            "Zebra",
            "LimitRange",
            "ResourceQuota",
            "Namespace",
            "Policy");
    assertThat(String.join("", documents.subList(0, 5)))
        .contains("default:")
        .doesNotContain("max:", "restricted");
    assertThat(String.join("", documents.subList(5, 9))).contains("max:", "restricted");
  }

  @Test
  void manifestOfSecretWithHiddenValuesIncludesWarning() {
    Manifests manifests = new Manifests(false);
    StoredObjects.objects("{apiVersion: v1, kind: Secret, metadata: {name: a}, data: {b: c3Vy}}")
        .forEach(each -> manifests.add(each, 0));

    assertThat(StoredObjects.documents(manifests))
        .containsExactly(
            """
            # The values are hidden. kube-apiserver refuses this Secret without them.
            apiVersion: v1
            data:
              b: (hidden)
            kind: Secret
            metadata:
              name: a
            """);
  }

  /**
   * The token is omitted because Kubernetes generates a new one. Long annotations are omitted too,
   * because they may contain the old token.
   */
  @Test
  void serviceAccountTokenIsOmittedFromManifest() {
    Manifests manifests = new Manifests(false);
    StoredObjects.objects(
            """
            apiVersion: v1
            kind: Secret
            metadata: {name: a, annotations: {kubernetes.io/service-account.name: web, copy: %s}}
            type: kubernetes.io/service-account-token
            data: {token: c3Vy}
            """
                .formatted("a".repeat(101)))
        .forEach(each -> manifests.add(each, 0));

    assertThat(StoredObjects.documents(manifests))
        .containsExactly(
            """
            # It gets a new token. The old one is no longer valid.
            # Left out: annotations of this Secret that may contain its values.
            apiVersion: v1
            kind: Secret
            metadata:
              annotations:
                kubernetes.io/service-account.name: web
              name: a
            type: kubernetes.io/service-account-token
            """);
  }

  @Test
  void undecodableObjectsAreListedInComments() {
    Manifests manifests = new Manifests(true);
    Stream.of("k8s:enc:aescbc:v1:key1:a", "k8s:enc:aescbc:v1:key1:b", "k8s\0\n\t\n\2v1\22\3A\nc")
        .map(ByteString::copyFromUtf8)
        .map(value ->
            Objects.requireNonNull(KubernetesObject.of(value.substring(value.size() - 1), value)))
        .forEach(each -> manifests.add(each, 0));

    assertThat(StoredObjects.documents(manifests))
        .containsExactly(
            "# Left out, because Rowan can't decode it: c\n",
            "# Left out, because it is encrypted with aescbc:v1:key1: a\n",
            "# Left out, because it is encrypted with aescbc:v1:key1: b\n");
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "{apiVersion: v1, kind: Event, metadata: {name: a}}",
        "{apiVersion: v1, kind: ConfigMap, metadata: {name: kube-root-ca.crt}}",
        "{apiVersion: v1, kind: ServiceAccount, metadata: {name: default}}",
        "{apiVersion: v1, kind: Service, metadata: {name: kubernetes, namespace: default}}",
        "{apiVersion: v1, kind: Pod,"
            + " metadata: {name: a, annotations: {kubernetes.io/config.mirror: b}}}",
        "{apiVersion: v1, kind: PersistentVolumeClaim, metadata:"
            + " {name: db-0-scratch, ownerReferences: [{kind: Pod, uid: b, controller: true}]}}",
        "{apiVersion: discovery.k8s.io/v1, kind: EndpointSlice, metadata: {name: a, labels:"
            + " {endpointslice.kubernetes.io/managed-by: endpointslice-controller.k8s.io}}}",
        "{apiVersion: apiregistration.k8s.io/v1, kind: APIService,"
            + " metadata: {name: v1., labels: {kube-aggregator.kubernetes.io/automanaged: onstart}}}",
        "{apiVersion: flowcontrol.apiserver.k8s.io/v1, kind: FlowSchema,"
            + " metadata: {name: a, annotations: {apf.kubernetes.io/autoupdate-spec: 'true'}}}"
      })
  void objectsGeneratedByKubernetesAreOmitted(String object) {
    assertThat(StoredObjects.manifests(object)).isEmpty();
  }

  @Test
  void endpointsAreLeftOutIfTheirServiceSelectsPods() {
    String endpoints =
        "{apiVersion: v1, kind: Endpoints, metadata: {name: a, namespace: b}}\n---\n";
    String service = "{apiVersion: v1, kind: Service, metadata: {name: a, namespace: b}";

    assertThat(StoredObjects.manifests(endpoints + service + ", spec: {selector: {c: d}}}"))
        .hasSize(1);
    assertThat(StoredObjects.manifests(endpoints + service + "}")).hasSize(2);
  }

  /**
   * Each row contains the stored API version, kind and spec, followed by the API version and spec
   * expected in the manifest.
   */
  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      quoteCharacter = '`',
      value = {
        "batch/v1beta1 | CronJob | {suspend: true} | batch/v1 | {suspend: true}",
        "policy/v1beta1 | PodDisruptionBudget | {selector: {matchLabels: {a: b}}}"
            + "| policy/v1 | {selector: {matchLabels: {a: b}}}",
        "policy/v1beta1 | PodDisruptionBudget | {minAvailable: 1, selector: {}}"
            + "| policy/v1 | {minAvailable: 1}",
        "networking.k8s.io/v1beta1 | Ingress | {backend: {serviceName: a, servicePort: 80}}"
            + "| networking.k8s.io/v1 | {defaultBackend: {service: {name: a, port: {number: 80}}}}",
        "extensions/v1beta1 | Ingress"
            + "| {rules: [{http: {paths: [{backend: {serviceName: a, servicePort: web}}]}}]}"
            + "| networking.k8s.io/v1"
            + "| {rules: [{http: {paths: [{backend: {service: {name: a, port: {name: web}}},"
            + " pathType: ImplementationSpecific}]}}]}",
      })
  void versionsThatAreNoLongerServedAreReplaced(
      String stored, String kind, String spec, String served, String servedSpec) {
    String object = "{apiVersion: %s, kind: %s, metadata: {name: a}, spec: %s}";

    assertThat(StoredObjects.manifests(object.formatted(stored, kind, spec)))
        .isEqualTo(StoredObjects.manifests(object.formatted(served, kind, servedSpec)))
        .hasSize(1);
  }

  private static String kindAndName(String document) {
    KubernetesObject object = StoredObjects.objects(document).getFirst();
    return object.kind() + " " + object.name();
  }
}
