package dev.rowan.base.kubernetes;

import com.google.gson.JsonObject;
import java.util.Set;

/**
 * Recognises objects that Kubernetes generates, and objects that are only records or requests.
 * Applying them again is useless, rejected or harmful.
 */
final class GeneratedObjects {
  private static final Set<String> KINDS =
      Set.of(
          // Events, leases, and the reports of nodes and drivers.
          "Event",
          "Lease",
          "LeaseCandidate",
          "CSINode",
          "CSIStorageCapacity",
          "ResourceSlice",
          "StorageVersion",
          "VolumeAttachment",
          // Addresses that kube-apiserver has given to Services.
          "IPAddress",
          "RangeAllocation",
          // Requests, which would run again.
          "CertificateSigningRequest",
          "Eviction",
          "EvictionRequest",
          "PodCertificateRequest",
          "ResourcePoolStatusRequest",
          "StorageVersionMigration");

  private static final Set<String> CONFIG_MAPS =
      Set.of(
          "kube-root-ca.crt",
          "extension-apiserver-authentication",
          "kube-apiserver-legacy-service-account-token-tracking");

  private static final String LEADER = "control-plane.alpha.kubernetes.io/leader";

  private GeneratedObjects() {}

  static boolean contains(KubernetesObject object, JsonObject tree) {
    if (!object.isBuiltIn()) {
      return false;
    }
    // kube-apiserver keeps records of its own as Endpoints without a name.
    if (KINDS.contains(object.kind()) || object.name().isEmpty()) {
      return true;
    }
    JsonObject labels = Json.object(tree, "metadata", "labels");
    JsonObject annotations = Json.object(tree, "metadata", "annotations");
    return switch (object.kind()) {
      case "ConfigMap" -> CONFIG_MAPS.contains(object.name()) || annotations.has(LEADER);
      case "ServiceAccount" -> isPlainDefault(object, tree, labels, annotations);
      case "Secret" -> isTokenOfAccount(object, tree, annotations);
      case "Service" -> isOfApiserver(object);
      case "Endpoints" ->
          isOfApiserver(object)
              || annotations.has(LEADER)
              || annotations.has("endpoints.kubernetes.io/last-change-trigger-time")
              || labels.has("endpoints.kubernetes.io/managed-by");
      case "EndpointSlice" ->
          isOfApiserver(object)
              || Json.text(labels, "endpointslice.kubernetes.io/managed-by")
                  .endsWith("-controller.k8s.io");
      // Generated for one pod. A pod doesn't start unless it owns the claim of its ephemeral
      // volume.
      case "PersistentVolumeClaim", "ResourceClaim" -> object.controller().kind().equals("Pod");
      case "PersistentVolume" -> isWithoutDisk(tree);
      case "Pod" -> annotations.has("kubernetes.io/config.mirror") || hasEnded(tree);
      case "APIService" -> labels.has("kube-aggregator.kubernetes.io/automanaged");
      case "FlowSchema", "PriorityLevelConfiguration" ->
          Json.text(annotations, "apf.kubernetes.io/autoupdate-spec").equals("true");
      case "PriorityClass" -> object.name().startsWith("system-");
      case "ServiceCIDR" -> object.name().equals("kubernetes");
      default -> false;
    };
  }

  /**
   * Whether this is the default account that every namespace gets. A modified one stays in the
   * manifests.
   */
  private static boolean isPlainDefault(
      KubernetesObject account, JsonObject tree, JsonObject labels, JsonObject annotations) {
    return account.name().equals("default")
        && labels.isEmpty()
        && annotations.isEmpty()
        && !tree.has("imagePullSecrets")
        && !tree.has("automountServiceAccountToken");
  }

  /** Whether Kubernetes before 1.24 generated this token Secret, such as default-token-x7k2p. */
  private static boolean isTokenOfAccount(
      KubernetesObject secret, JsonObject tree, JsonObject annotations) {
    String account = Json.text(annotations, "kubernetes.io/service-account.name");
    return Json.text(tree, "type").equals(ServerFields.ACCOUNT_TOKEN)
        && ServerFields.isTokenName(secret.name(), account);
  }

  /** The disk of such a volume is deleted with it. */
  private static boolean isWithoutDisk(JsonObject volume) {
    return Json.object(volume, "metadata").has("deletionTimestamp")
        && Json.text(Json.object(volume, "spec"), "persistentVolumeReclaimPolicy").equals("Delete");
  }

  private static boolean isOfApiserver(KubernetesObject object) {
    return object.namespace().equals("default") && object.name().equals("kubernetes");
  }

  /**
   * Whether a pod has finished, and would repeat its work. The kubelet also ends every deleted pod.
   * But a pod that always restarts was running until its deletion.
   */
  private static boolean hasEnded(JsonObject pod) {
    String phase = Json.text(Json.object(pod, "status"), "phase");
    boolean stopped =
        Json.object(pod, "metadata").has("deletionTimestamp")
            && Json.text(Json.object(pod, "spec"), "restartPolicy").equals("Always");
    return !stopped && (phase.equals("Succeeded") || phase.equals("Failed"));
  }
}
