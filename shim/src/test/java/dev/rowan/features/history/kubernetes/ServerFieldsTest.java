package dev.rowan.features.history.kubernetes;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

class ServerFieldsTest {
  @Test
  void manifestKeepsOnlyMetadataSetByUsers() {
    assertThat(
            manifest(
                """
                apiVersion: example.com/v1
                kind: Shop
                metadata:
                  name: a
                  namespace: b
                  generateName: a-
                  uid: c
                  resourceVersion: "5"
                  generation: 2
                  creationTimestamp: "2026-12-18T03:10:00Z"
                  deletionTimestamp: "2026-12-18T03:10:00Z"
                  deletionGracePeriodSeconds: 0
                  finalizers:
                  - foregroundDeletion
                  - kubernetes.io/pvc-protection
                  - customresourcecleanup.apiextensions.k8s.io
                  - example.com/close
                  - resources-finalizer.argocd.argoproj.io
                  labels: {d: e}
                  managedFields: [{manager: operator, subresource: status}]
                  annotations: {kubectl.kubernetes.io/last-applied-configuration: "{}"}
                spec: {open: true}
                status: {open: true}
                """))
        .isEqualTo(
            """
            apiVersion: example.com/v1
            kind: Shop
            metadata:
              finalizers:
              - example.com/close
              - resources-finalizer.argocd.argoproj.io
              labels:
                d: e
              name: a
              namespace: b
            spec:
              open: true
            """);
  }

  /**
   * Each row contains a kind, the object's stored fields, and the fields expected in its manifest.
   */
  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      quoteCharacter = '`',
      value = {
        "v1 Service"
            + "| spec: {clusterIP: 10.0.0.1, clusterIPs: [10.0.0.1], ports: [{nodePort: 30000}]}"
            + "| spec: {ports: [{nodePort: 30000}]}",
        "v1 Service | spec: {clusterIP: None, clusterIPs: [None]} | spec: {clusterIP: None, clusterIPs: [None]}",
        "v1 Namespace | spec: {finalizers: [kubernetes]} | ",
        "v1 PersistentVolume"
            + "| spec: {claimRef: {name: a, namespace: b, uid: c, resourceVersion: '1'}}"
            + "| spec: {claimRef: {name: a, namespace: b}}",
        "v1 PersistentVolumeClaim | spec: {volumeName: chosen} | spec: {volumeName: chosen}",
        "v1 Node"
            + "| spec: {taints: [{key: node.kubernetes.io/unreachable}, {key: gpu}]}"
            + "| spec: {taints: [{key: gpu}]}",
        "v1 Secret"
            + "| {type: kubernetes.io/service-account-token, data: {token: YQ==}}"
            + "| type: kubernetes.io/service-account-token",
        "rbac.authorization.k8s.io/v1 ClusterRole"
            + "| {aggregationRule: {}, rules: [{verbs: [get]}]} | aggregationRule: {}",
        "apps/v1 StatefulSet"
            + "| spec: {volumeClaimTemplates: [{spec: {}, status: {phase: Pending}}]}"
            + "| spec: {volumeClaimTemplates: "
            + "[{apiVersion: v1, kind: PersistentVolumeClaim, spec: {}}]}",
        "batch/v1 Job"
            + "| spec: {selector: {matchLabels: {controller-uid: b}}, template: {metadata:"
            + " {labels: {controller-uid: b, job-name: a, c: d}}, spec: {}}}"
            + "| spec: {template: {metadata: {labels: {c: d}}, spec: {}}}",
        "batch/v1 Job"
            + "| {spec: {suspend: false}, status: {conditions: [{type: Complete, status: 'True'}]}}"
            + "| spec: {suspend: true}",
        "batch/v1 Job"
            + "| spec: {manualSelector: true, selector: {a: b}}"
            + "| spec: {manualSelector: true, selector: {a: b}}",
      })
  void fieldsSetByTheServerAreRemoved(String kind, String before, String after) {
    assertThat(manifest(object(kind, before)))
        .isEqualTo(
            ObjectYaml.of(
                StoredObjects.objects(object(kind, after == null ? "{}" : after)).getFirst(),
                true));
  }

  /**
   * In the second case, no field managers are recorded. The field is kept because a client might
   * have set it.
   */
  @ParameterizedTest
  @ValueSource(
      strings = {
        "[{manager: helm, fieldsV1: {'f:spec': {'f:clusterIP': {}, 'f:nodeName': {}}}}]",
        "[]"
      })
  void fieldsSetByAClientAreKept(String managers) {
    String object =
        "{apiVersion: v1, kind: %s, metadata: {name: a, managedFields: %s}, spec: {%s}}";

    assertThat(manifest(object.formatted("Service", managers, "clusterIP: 10.96.0.53")))
        .contains("10.96.0.53");
    assertThat(manifest(object.formatted("Pod", managers, "nodeName: gpu-1"))).contains("gpu-1");
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      value = {
        "v1 Service | spec: {clusterIP: 10.0.0.1} | new cluster IP",
        "v1 Service | spec: {healthCheckNodePort: 30001} | port for health checks",
        "v1 Pod | spec: {nodeName: a} | rescheduled",
        "v1 Pod | spec: {ephemeralContainers: []} | ephemeral containers",
        "v1 Secret | type: kubernetes.io/service-account-token | new token",
        "batch/v1 Job | {spec: {}, status: {conditions: [{type: Failed, status: \"True\"}]}} | suspended"
      })
  void changesAreDescribedInALeadingComment(String kind, String fields, String words) {
    assertThat(
            StoredObjects.manifests(object(kind, fields))
                .getFirst()
                .lines()
                .findFirst()
                .orElseThrow())
        .startsWith("# ")
        .contains(words);
  }

  @Test
  void statusIsKeptIfItIsNotASubresource() {
    assertThat(manifest(object("example.com/v1 Widget", "status: {note: kept}")))
        .contains("note: kept");
  }

  @Test
  void clusterDnsServiceKeepsItsAddress() {
    String service =
        """
        apiVersion: v1
        kind: Service
        metadata:
          labels:
            kubernetes.io/cluster-service: "true"
          name: kube-dns
        spec:
          clusterIP: 10.96.0.10
          clusterIPs:
          - 10.96.0.10
        """;

    assertThat(manifest(service)).isEqualTo(service);
  }

  @Test
  void podManifestOmitsAssignedNodeAndInjectedFields() {
    assertThat(
            manifest(
                """
                apiVersion: v1
                kind: Pod
                metadata: {name: a, managedFields: [{manager: kubectl}]}
                spec:
                  nodeName: node-1
                  priority: 0
                  preemptionPolicy: PreemptLowerPriority
                  serviceAccount: b
                  serviceAccountName: b
                  containers:
                  - name: c
                    volumeMounts:
                    - {name: data, mountPath: /data}
                    - name: kube-api-access-x2b5c
                      mountPath: /var/run/secrets/kubernetes.io/serviceaccount
                  volumes:
                  - {name: data, emptyDir: {}}
                  - {name: kube-api-access-x2b5c, projected: {}}
                """))
        .isEqualTo(
            """
            apiVersion: v1
            kind: Pod
            metadata:
              name: a
            spec:
              containers:
              - name: c
                volumeMounts:
                - mountPath: /data
                  name: data
              serviceAccountName: b
              volumes:
              - emptyDir: {}
                name: data
            """);
  }

  private static String object(String kind, String fields) {
    String[] type = kind.split(" ", -1);
    String inner = fields.startsWith("{") ? fields.substring(1, fields.length() - 1) : fields;
    return "{apiVersion: %s, kind: %s, metadata: {name: a, managedFields: [{manager: kubectl}]}%s}"
        .formatted(type[0], type[1], inner.isEmpty() ? "" : ", " + inner);
  }

  private static String manifest(String yaml) {
    return String.join("---\n", StoredObjects.manifests(yaml)).replaceAll("(?m)^# .*\n", "");
  }
}
