package dev.rowan.base.kubernetes;

import java.util.List;

/** The order in which objects are applied: each after the objects that it refers to. */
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

  /** These kinds may reject or change later objects, or need a running workload. */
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

  /** Custom resources and unlisted kinds rank between the two lists. */
  static int rank(KubernetesObject object) {
    if (!object.isBuiltIn()) {
      return FIRST.size();
    }
    int last = LAST.indexOf(object.kind());
    int first = FIRST.indexOf(object.kind());
    return last >= 0 ? FIRST.size() + 1 + last : first >= 0 ? first : FIRST.size();
  }
}
