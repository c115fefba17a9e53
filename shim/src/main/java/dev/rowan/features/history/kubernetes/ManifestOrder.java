package dev.rowan.features.history.kubernetes;

import dev.rowan.base.kubernetes.KubernetesObject;
import java.util.List;
import java.util.regex.Pattern;

/**
 * Defines the order in which objects are applied. Each object comes after the objects that it
 * refers to. Limits and policies come after the objects that they restrict, because a policy might
 * reject an object that was created before the policy existed.
 */
final class ManifestOrder {
  private static final List<String> FIRST =
      List.of(
          "CustomResourceDefinition",
          "Namespace",
          "PriorityClass",
          "StorageClass",
          "VolumeAttributesClass",
          "CSIDriver",
          "RuntimeClass",
          "IngressClass",
          "DeviceClass",
          "Node",
          "ServiceAccount",
          "ClusterRole",
          "ClusterRoleBinding",
          "Role",
          "RoleBinding",
          "ConfigMap",
          "Secret",
          "PersistentVolume",
          "PersistentVolumeClaim",
          "ResourceClaimTemplate",
          "ResourceClaim",
          "NetworkPolicy",
          "Service",
          "Workload",
          "CompositePodGroup",
          "PodGroup",
          "PodDisruptionBudget",
          "ControllerRevision",
          "Pod",
          "LimitRange",
          "DaemonSet",
          "StatefulSet",
          "Deployment",
          "ReplicaSet",
          "ReplicationController",
          "Job",
          "CronJob",
          "HorizontalPodAutoscaler");

  /**
   * The kinds that are applied last, because they need a running workload, or may reject or modify
   * any object applied after them.
   */
  private static final List<String> LAST =
      List.of(
          "LimitRange",
          "ResourceQuota",
          "Namespace",
          "APIService",
          "MutatingAdmissionPolicy",
          "ValidatingAdmissionPolicy",
          "MutatingAdmissionPolicyBinding",
          "ValidatingAdmissionPolicyBinding",
          "MutatingWebhookConfiguration",
          "ValidatingWebhookConfiguration");

  /** Matches the API groups of admission policies that are custom resources. */
  private static final Pattern POLICIES =
      Pattern.compile("(.+\\.)?(kyverno\\.io|gatekeeper\\.sh|kubewarden\\.io|jspolicy\\.com)");

  private ManifestOrder() {}

  /**
   * Returns the object's position in the apply order. Unlisted kinds and most custom resources rank
   * between {@link #FIRST} and {@link #LAST}.
   */
  static int rank(KubernetesObject object) {
    if (!object.isBuiltIn()) {
      return FIRST.size() + (POLICIES.matcher(object.group()).matches() ? 1 + LAST.size() : 0);
    }
    int first = FIRST.indexOf(object.kind());
    return first >= 0
        ? first
        : LAST.contains(object.kind()) ? restrictedRank(object) : FIRST.size();
  }

  /** Returns the rank at which a {@link GatingObjects gate} is applied with its restrictions. */
  static int restrictedRank(KubernetesObject object) {
    return FIRST.size() + 1 + LAST.indexOf(object.kind());
  }
}
