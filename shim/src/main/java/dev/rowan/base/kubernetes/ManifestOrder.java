package dev.rowan.base.kubernetes;

import java.util.List;
import java.util.regex.Pattern;

/**
 * The order in which objects are applied: each after the objects that it refers to, and before
 * those that could refuse it. An object may be older than a limit or a policy that forbids it.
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

  /** These kinds may reject or change later objects, or need a running workload. */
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

  /** The groups of admission policies that are custom resources. */
  private static final Pattern POLICIES =
      Pattern.compile("(.+\\.)?(kyverno\\.io|gatekeeper\\.sh|kubewarden\\.io|jspolicy\\.com)");

  private ManifestOrder() {}

  /** Custom resources and unlisted kinds rank between the two lists. */
  static int rank(KubernetesObject object) {
    if (!object.isBuiltIn()) {
      return FIRST.size() + (POLICIES.matcher(object.group()).matches() ? 1 + LAST.size() : 0);
    }
    int first = FIRST.indexOf(object.kind());
    return first >= 0 ? first : LAST.contains(object.kind()) ? closedRank(object) : FIRST.size();
  }

  /** The rank at which a {@link Gates gate} closes. */
  static int closedRank(KubernetesObject object) {
    return FIRST.size() + 1 + LAST.indexOf(object.kind());
  }
}
