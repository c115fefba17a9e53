package dev.rowan.base.kubernetes;

import com.google.gson.JsonArray;
import com.google.gson.JsonElement;
import com.google.gson.JsonObject;
import java.util.Set;
import java.util.regex.Pattern;

/**
 * Removes the fields that kube-apiserver and controllers set. They may reject an object that has
 * these fields.
 */
final class ServerFields {
  static final String ACCOUNT_TOKEN = "kubernetes.io/service-account-token";

  private static final Set<String> METADATA =
      Set.of("name", "namespace", "labels", "annotations", "finalizers", "ownerReferences");

  private static final Set<String> ANNOTATIONS =
      Set.of(
          "kubectl.kubernetes.io/last-applied-configuration",
          "objectset.rio.cattle.io/applied",
          "autoscaling.alpha.kubernetes.io/conditions",
          "autoscaling.alpha.kubernetes.io/current-metrics",
          "batch.kubernetes.io/cronjob-scheduled-timestamp",
          "batch.kubernetes.io/job-tracking",
          "deployment.kubernetes.io/desired-replicas",
          "deployment.kubernetes.io/max-replicas",
          "deployment.kubernetes.io/revision",
          "deployment.kubernetes.io/revision-history",
          "deprecated.daemonset.template.generation",
          "kubernetes.io/service-account.uid",
          // With these annotations, a claim counts as lost, because the volume is no longer bound
          // to its uid.
          "pv.kubernetes.io/bind-completed",
          "pv.kubernetes.io/bound-by-controller",
          "volume.beta.kubernetes.io/storage-provisioner",
          "volume.kubernetes.io/selected-node",
          "volume.kubernetes.io/storage-provisioner",
          "volume.kubernetes.io/storage-resizer");

  private static final Set<String> JOB_LABELS =
      Set.of(
          "controller-uid",
          "job-name",
          "batch.kubernetes.io/controller-uid",
          "batch.kubernetes.io/job-name");

  /**
   * Kubernetes' own finalizers, which it adds again. Other finalizers stay: a user may have set
   * one, for example to delete an application's resources.
   */
  private static final Pattern FINALIZER =
      Pattern.compile("foregroundDeletion|orphan|([^/]+\\.)?(kubernetes|k8s)\\.io(/.*)?");

  private ServerFields() {}

  static void remove(KubernetesObject object, JsonObject tree) {
    if (object.is("batch", "Job") && hasEnded(tree)) {
      // The Job is restored, but must not run again by itself.
      Json.object(tree, "spec").addProperty("suspend", true);
    }
    tree.remove("status");
    JsonObject metadata = Json.object(tree, "metadata");
    metadata.keySet().retainAll(METADATA);
    removeAll(metadata, "annotations", ANNOTATIONS);
    removeFinalizers(metadata);
    if (object.isBuiltIn()) {
      removeOfKind(object.kind(), tree, Json.object(tree, "spec"), metadata);
    }
  }

  private static void removeOfKind(
      String kind, JsonObject tree, JsonObject spec, JsonObject metadata) {
    switch (kind) {
      case "Namespace" -> {
        tree.remove("spec");
        removeAll(metadata, "labels", Set.of("kubernetes.io/metadata.name"));
      }
      case "Service" -> removeAddresses(spec, Json.object(metadata, "labels"));
      case "Pod" -> PodFields.remove(spec);
      case "Job" -> removeJobFields(spec, metadata);
      case "StatefulSet" -> {
        for (JsonObject claim : Json.objects(spec, "volumeClaimTemplates")) {
          claim.remove("status");
        }
      }
      case "PersistentVolume" ->
          Json.object(spec, "claimRef").keySet().removeAll(Set.of("uid", "resourceVersion"));
      case "Node" -> removeTaints(spec);
      case "ServiceAccount" -> removeTokens(tree, Json.text(metadata, "name"));
      case "Secret" -> {
        if (Json.text(tree, "type").equals(ACCOUNT_TOKEN)) {
          tree.remove("data"); // A controller fills it with a new token.
        }
      }
      case "ClusterRole" -> {
        if (tree.has("aggregationRule")) {
          tree.remove("rules");
        }
      }
      default -> {}
    }
  }

  /** Removes entries of a map. Also removes the map if it is empty then. */
  private static void removeAll(JsonObject from, String name, Set<String> keys) {
    if (from.get(name) instanceof JsonObject map) {
      map.keySet().removeAll(keys);
      if (map.isEmpty()) {
        from.remove(name);
      }
    }
  }

  private static void removeFinalizers(JsonObject metadata) {
    if (metadata.get("finalizers") instanceof JsonArray finalizers) {
      JsonArray kept = new JsonArray();
      for (JsonElement finalizer : finalizers) {
        if (!finalizer.isJsonPrimitive() || !FINALIZER.matcher(finalizer.getAsString()).matches()) {
          kept.add(finalizer);
        }
      }
      metadata.remove("finalizers");
      if (!kept.isEmpty()) {
        metadata.add("finalizers", kept);
      }
    }
  }

  /**
   * Removes the addresses, because another Service may have them by now. Node ports stay, because
   * clients know them. The address of the cluster's DNS stays too, because kubelets write it into
   * each pod.
   */
  private static void removeAddresses(JsonObject service, JsonObject labels) {
    service.remove("healthCheckNodePort");
    if (!Json.text(labels, "kubernetes.io/cluster-service").equals("true")) {
      if (!Json.text(service, "clusterIP").equals("None")) {
        service.remove("clusterIP");
      }
      service.remove("clusterIPs");
    }
  }

  private static boolean hasEnded(JsonObject job) {
    return Json.objects(Json.object(job, "status"), "conditions").stream()
        .anyMatch(condition ->
            Set.of("Complete", "Failed").contains(Json.text(condition, "type"))
                && Json.text(condition, "status").equals("True"));
  }

  /** The selector names the Job's uid. */
  private static void removeJobFields(JsonObject spec, JsonObject metadata) {
    if (!Json.text(spec, "manualSelector").equals("true")) {
      spec.remove("selector");
      removeAll(Json.object(spec, "template", "metadata"), "labels", JOB_LABELS);
      removeAll(metadata, "labels", JOB_LABELS);
    }
  }

  /** Removes the taints that reflect the node's state. Controllers maintain them. */
  private static void removeTaints(JsonObject node) {
    JsonArray kept = new JsonArray();
    for (JsonObject taint : Json.objects(node, "taints")) {
      if (!Json.text(taint, "key").startsWith("node.kubernetes.io/")) {
        kept.add(taint);
      }
    }
    node.remove("taints");
    if (!kept.isEmpty()) {
      node.add("taints", kept);
    }
  }

  private static void removeTokens(JsonObject account, String name) {
    JsonArray kept = new JsonArray();
    for (JsonObject secret : Json.objects(account, "secrets")) {
      if (!isTokenName(Json.text(secret, "name"), name)) {
        kept.add(secret);
      }
    }
    account.remove("secrets");
    if (!kept.isEmpty()) {
      account.add("secrets", kept);
    }
  }

  /** Whether a Secret has the name that a controller gives to an account's token. */
  static boolean isTokenName(String secret, String account) {
    return secret.length() == account.length() + "-token-".length() + 5
        && secret.startsWith(account + "-token-");
  }
}
