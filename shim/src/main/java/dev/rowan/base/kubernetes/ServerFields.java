package dev.rowan.base.kubernetes;

import com.google.gson.JsonArray;
import com.google.gson.JsonElement;
import com.google.gson.JsonObject;
import java.util.Collections;
import java.util.Set;
import java.util.function.Consumer;
import java.util.regex.Pattern;

/**
 * Removes the fields that kube-apiserver and controllers set. They may reject an object that has
 * these fields. Fields that a client chose stay. Not thread-safe.
 */
final class ServerFields {
  private static final String ACCOUNT_TOKEN = "kubernetes.io/service-account-token";

  /** Copies of the applied object. kubectl would overwrite its own with the whole manifest. */
  private static final Set<String> LAST_APPLIED =
      Set.of("kubectl.kubernetes.io/last-applied-configuration", "objectset.rio.cattle.io/applied");

  private static final Set<String> METADATA =
      Set.of("name", "namespace", "labels", "annotations", "finalizers", "ownerReferences");

  private static final Set<String> ANNOTATIONS =
      Set.of(
          "autoscaling.alpha.kubernetes.io/conditions",
          "autoscaling.alpha.kubernetes.io/current-metrics",
          "batch.kubernetes.io/cronjob-scheduled-timestamp",
          "batch.kubernetes.io/job-tracking",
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

  private static final Set<String> JOB_UIDS =
      Set.of("controller-uid", "batch.kubernetes.io/controller-uid");
  private static final Set<String> JOB_NAMES = Set.of("job-name", "batch.kubernetes.io/job-name");

  private static final String ROLLOUT = "deployment.kubernetes.io/revision";

  /** A Deployment orders and scales the ReplicaSets that it adopts by these annotations. */
  private static final Set<String> OF_ROLLOUTS =
      Set.of(
          "deployment.kubernetes.io/desired-replicas",
          "deployment.kubernetes.io/max-replicas",
          ROLLOUT,
          "deployment.kubernetes.io/revision-history");

  /**
   * Kubernetes' own finalizers, which it adds again. Other finalizers stay: a user may have set
   * one, for example to delete an application's resources.
   */
  private static final Pattern FINALIZER =
      Pattern.compile("foregroundDeletion|orphan|([^/]+\\.)?(kubernetes|k8s)\\.io(/.*)?");

  private final KubernetesObject object;
  private final JsonObject tree;
  private final ManagedFields managers;
  private final Consumer<String> changes;

  /**
   * Prepares to change a tree.
   *
   * @param changes receives a sentence for each change that a user could notice
   */
  ServerFields(
      KubernetesObject object, JsonObject tree, ManagedFields managers, Consumer<String> changes) {
    this.object = object;
    this.tree = tree;
    this.managers = managers;
    this.changes = changes;
  }

  /** Prepares the manifest of an object that must be created. */
  void remove() {
    JsonObject spec = Json.object(tree, "spec");
    if (object.is("batch", "Job") && hasEnded(tree) && !Json.text(spec, "suspend").equals("true")) {
      spec.addProperty("suspend", true);
      changes.accept("It had finished. It comes back suspended, so that it doesn't run again.");
    }
    if (!object.isBuiltIn() && managers.hasStatusWriter()) {
      changes.accept("It comes back without its status, which only its operator can write.");
    }
    removeState();
    JsonObject metadata = Json.object(tree, "metadata");
    if (!Collections.disjoint(Json.object(metadata, "annotations").keySet(), LAST_APPLIED)) {
      changes.accept(
          "It lacks its last-applied annotation. Apply its unchanged file once, or the next kubectl apply keeps the fields that you remove.");
    }
    if (!object.controller().kind().equals("Deployment")
        && !Json.text(spec, "paused").equals("true")) {
      if (!Set.of("", "1").contains(Json.text(Json.object(metadata, "annotations"), ROLLOUT))) {
        changes.accept("Its rollout history starts again.");
      }
      removeAll(metadata, "annotations", OF_ROLLOUTS);
    }
    removeAll(metadata, "annotations", LAST_APPLIED);
    removeAll(metadata, "annotations", ANNOTATIONS);
    removeFinalizers(metadata);
    if (object.isBuiltIn()) {
      removeOfKind(spec, metadata);
    }
  }

  /** Removes only the fields that no manifest may have. A status without a subresource is data. */
  void removeState() {
    if (object.isBuiltIn() || managers.hasStatusWriter()) {
      tree.remove("status");
    }
    Json.object(tree, "metadata").keySet().retainAll(METADATA);
  }

  private void removeOfKind(JsonObject spec, JsonObject metadata) {
    switch (object.kind()) {
      case "Namespace" -> {
        tree.remove("spec");
        removeAll(metadata, "labels", Set.of("kubernetes.io/metadata.name"));
      }
      case "Service" -> removeAddresses(spec, Json.object(metadata, "labels"));
      case "Pod" -> PodFields.remove(spec, managers, changes);
      case "Job" -> removeJobFields(spec, metadata);
      case "StatefulSet" -> {
        for (JsonObject claim : Json.objects(spec, "volumeClaimTemplates")) {
          claim.remove("status");
        }
      }
      case "PersistentVolume" ->
          Json.object(spec, "claimRef").keySet().removeAll(Set.of("uid", "resourceVersion"));
      case "Node" -> removeTaints(spec);

      case "Secret" -> {
        if (Json.text(tree, "type").equals(ACCOUNT_TOKEN)) {
          tree.remove("data");
          changes.accept("It gets a new token. The old one is no longer valid.");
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
   * Removes the addresses that kube-apiserver has assigned, because another Service may have them
   * by now. Node ports stay, because clients know them. The address of the cluster's DNS stays too,
   * because kubelets write it into each pod.
   */
  private void removeAddresses(JsonObject service, JsonObject labels) {
    if (!managers.mayBeChosen("healthCheckNodePort")
        && service.remove("healthCheckNodePort") != null) {
      changes.accept(
          "It gets a new port for health checks, because Kubernetes had assigned the old one.");
    }
    boolean fixed =
        managers.mayBeChosen("clusterIP")
            || managers.mayBeChosen("clusterIPs")
            || Json.text(labels, "kubernetes.io/cluster-service").equals("true")
            || Json.text(service, "clusterIP").equals("None");
    if (!fixed && service.remove("clusterIP") != null) {
      service.remove("clusterIPs");
      changes.accept("It gets a new cluster IP, because Kubernetes had assigned the old one.");
    }
  }

  static boolean hasEnded(JsonObject job) {
    return Json.objects(Json.object(job, "status"), "conditions").stream()
        .anyMatch(condition ->
            Set.of("Complete", "Failed").contains(Json.text(condition, "type"))
                && Json.text(condition, "status").equals("True"));
  }

  /**
   * The selector and some labels name the Job's uid. A Job without labels gets those of its
   * template again.
   */
  private static void removeJobFields(JsonObject spec, JsonObject metadata) {
    if (!Json.text(spec, "manualSelector").equals("true")) {
      JsonObject template = Json.object(spec, "template", "metadata");
      if (Json.object(metadata, "labels").equals(Json.object(template, "labels"))) {
        metadata.remove("labels");
      }
      spec.remove("selector");
      removeAll(template, "labels", JOB_UIDS);
      removeAll(template, "labels", JOB_NAMES);
      removeAll(metadata, "labels", JOB_UIDS);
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
}
