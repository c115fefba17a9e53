package dev.rowan.features.history.kubernetes;

import com.google.gson.JsonObject;
import dev.rowan.base.kubernetes.Json;
import dev.rowan.base.kubernetes.KubernetesObject;
import dev.rowan.base.kubernetes.Metadata;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Recognizes objects that Kubernetes generates, and objects that only record events or status, or
 * request a one-time action. Reapplying such an object would be useless, be rejected, or cause
 * harm.
 */
final class GeneratedObjects {
  private static final Set<String> RECORDS =
      Set.of(
          "Event",
          // These kinds are status reports from nodes and drivers.
          "LeaseCandidate",
          "CSINode",
          "CSIStorageCapacity",
          "ResourceSlice",
          "StorageVersion",
          "VolumeAttachment",
          // These kinds record the addresses that kube-apiserver has allocated to Services.
          "IPAddress",
          "RangeAllocation");

  private static final Set<String> REQUESTS =
      Set.of(
          "CertificateSigningRequest",
          "Eviction",
          "EvictionRequest",
          "PodCertificateRequest",
          "ResourcePoolStatusRequest",
          "StorageVersionMigration");

  /** The kinds of object that each built-in Kubernetes controller creates. */
  private static final Map<String, Set<String>> CREATED_BY =
      Map.of(
          "Deployment", Set.of("ReplicaSet"),
          "ReplicaSet", Set.of("Pod"),
          "ReplicationController", Set.of("Pod"),
          "StatefulSet", Set.of("Pod", "ControllerRevision"),
          "DaemonSet", Set.of("Pod", "ControllerRevision"),
          "Job", Set.of("Pod"));

  private static final Set<String> CONFIG_MAPS =
      Set.of(
          "kube-root-ca.crt",
          "extension-apiserver-authentication",
          "kube-apiserver-legacy-service-account-token-tracking");

  private GeneratedObjects() {}

  /**
   * Returns whether the object is managed by a built-in controller that creates objects of this
   * kind. Other controllers don't count, because they may merely have adopted an object that a user
   * created.
   */
  static boolean hasBuiltInController(KubernetesObject object) {
    Metadata.Owner controller = object.controller();
    return Owners.BUILT_IN_GROUPS.contains(controller.group())
        && Owners.BUILT_IN_GROUPS.contains(object.group())
        && CREATED_BY.getOrDefault(controller.kind(), Set.of()).contains(object.kind());
  }

  /**
   * Returns why an object can't be applied, or null if it can. The result doesn't depend on which
   * other objects exist.
   */
  static @Nullable Omission omission(KubernetesObject object, JsonObject tree) {
    if (!object.isBuiltIn()) {
      return null;
    }
    String kind = object.kind();
    // kube-apiserver stores some internal records as unnamed Endpoints objects.
    if (RECORDS.contains(kind) || object.name().isEmpty()) {
      return Omission.RECORD;
    }
    if (REQUESTS.contains(kind)) {
      return Omission.REQUEST;
    }
    if (isRecreated(object, tree)) {
      return Omission.RECREATED;
    }
    if (kind.equals("Job")
        && object.controller().kind().equals("CronJob")
        && ServerFields.hasFinished(tree)) {
      return Omission.PAST_RUN;
    }
    if (kind.equals("Pod") && hasFinished(tree)) {
      return Omission.FINISHED;
    }
    return kind.equals("PersistentVolume") && isWithoutDisk(tree) ? Omission.WITHOUT_DISK : null;
  }

  private static boolean isRecreated(KubernetesObject object, JsonObject tree) {
    JsonObject labels = Json.object(tree, "metadata", "labels");
    JsonObject annotations = Json.object(tree, "metadata", "annotations");
    return switch (object.kind()) {
      case "ConfigMap" -> CONFIG_MAPS.contains(object.name());
      case "ServiceAccount" -> isPlainDefault(object, tree, labels, annotations);
      case "Lease" -> Set.of("kube-node-lease", "kube-system").contains(object.namespace());
      case "Service" -> belongsToApiserver(object);
      case "Endpoints" ->
          belongsToApiserver(object)
              || annotations.has("endpoints.kubernetes.io/last-change-trigger-time")
              || labels.has("endpoints.kubernetes.io/managed-by");
      case "EndpointSlice" ->
          belongsToApiserver(object)
              || Json.text(labels, "endpointslice.kubernetes.io/managed-by")
                  .endsWith("-controller.k8s.io");
      // If a claim's controller is a pod, the claim was generated for that pod. Restoring the claim
      // would keep the recreated pod from starting, because a pod must own the claim of its
      // ephemeral volume.
      case "PersistentVolumeClaim", "ResourceClaim" -> object.controller().kind().equals("Pod");

      case "Pod" -> annotations.has("kubernetes.io/config.mirror");
      case "APIService" -> labels.has("kube-aggregator.kubernetes.io/automanaged");
      case "FlowSchema", "PriorityLevelConfiguration" ->
          Json.text(annotations, "apf.kubernetes.io/autoupdate-spec").equals("true");
      case "PriorityClass" -> object.name().startsWith("system-");
      case "ServiceCIDR" -> object.name().equals("kubernetes");
      default -> false;
    };
  }

  /**
   * Returns whether this is the unmodified default service account that every namespace gets. A
   * modified default account is kept in the manifests.
   */
  private static boolean isPlainDefault(
      KubernetesObject account, JsonObject tree, JsonObject labels, JsonObject annotations) {
    return account.name().equals("default")
        && labels.isEmpty()
        && annotations.isEmpty()
        && !tree.has("secrets")
        && !tree.has("imagePullSecrets")
        && !tree.has("automountServiceAccountToken");
  }

  /**
   * Returns whether the volume is being deleted under the Delete reclaim policy, which deletes its
   * disk as well.
   */
  private static boolean isWithoutDisk(JsonObject volume) {
    return Json.object(volume, "metadata").has("deletionTimestamp")
        && Json.text(Json.object(volume, "spec"), "persistentVolumeReclaimPolicy").equals("Delete");
  }

  private static boolean belongsToApiserver(KubernetesObject object) {
    return object.namespace().equals("default") && object.name().equals("kubernetes");
  }

  /**
   * Returns whether a pod has run to completion, in which case recreating it would repeat its work.
   * A terminal phase alone isn't enough, because the kubelet also sets a terminal phase on deleted
   * pods. A deleted pod with the restart policy Always was still running, so it doesn't count as
   * finished.
   */
  private static boolean hasFinished(JsonObject pod) {
    String phase = Json.text(Json.object(pod, "status"), "phase");
    boolean stopped =
        Json.object(pod, "metadata").has("deletionTimestamp")
            && Json.text(Json.object(pod, "spec"), "restartPolicy").equals("Always");
    return !stopped && (phase.equals("Succeeded") || phase.equals("Failed"));
  }
}
