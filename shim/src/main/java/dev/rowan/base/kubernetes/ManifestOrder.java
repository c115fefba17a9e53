package dev.rowan.base.kubernetes;

import java.util.List;

/** The order in which objects are applied: each after those that it refers to. */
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
          "LimitRange",
          "ResourceQuota",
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
          "DaemonSet",
          "StatefulSet",
          "Deployment",
          "ReplicaSet",
          "ReplicationController",
          "Pod",
          "Job",
          "CronJob",
          "HorizontalPodAutoscaler");

  /** These may reject or change what is applied after them, or need a workload that runs. */
  private static final List<String> LAST =
      List.of(
          "APIService",
          "MutatingAdmissionPolicy",
          "ValidatingAdmissionPolicy",
          "MutatingAdmissionPolicyBinding",
          "ValidatingAdmissionPolicyBinding",
          "MutatingWebhookConfiguration",
          "ValidatingWebhookConfiguration");

  private ManifestOrder() {}

  /** Custom resources are between the two lists, and kinds that neither has. */
  static int rank(KubernetesObject object) {
    if (!object.isBuiltIn()) {
      return FIRST.size();
    }
    int last = LAST.indexOf(object.kind());
    int first = FIRST.indexOf(object.kind());
    return last >= 0 ? FIRST.size() + 1 + last : first >= 0 ? first : FIRST.size();
  }
}
