package dev.rowan.features.history.kubernetes;

import com.google.gson.JsonArray;
import com.google.gson.JsonElement;
import com.google.gson.JsonObject;
import dev.rowan.base.kubernetes.Json;
import dev.rowan.base.kubernetes.KubernetesObject;
import java.util.Collections;
import java.util.Set;
import java.util.function.Consumer;
import java.util.regex.Pattern;

/**
 * Removes the fields that kube-apiserver and controllers set, because a new object may be rejected
 * if it already has them. Client-set fields are kept. Not thread-safe.
 */
final class ServerFields {
  private static final String ACCOUNT_TOKEN = "kubernetes.io/service-account-token";

  /**
   * The annotations that contain a copy of the last applied object. They are removed because, if
   * they were kept, kubectl apply would overwrite its last-applied annotation with the whole
   * restored manifest.
   */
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
          // These annotations would cause a restored claim to be marked as lost, because the volume
          // is not bound to the claim's new UID.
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

  /** The annotations that a Deployment uses to order and scale the ReplicaSets that it adopts. */
  private static final Set<String> ROLLOUT_ANNOTATIONS =
      Set.of(
          "deployment.kubernetes.io/desired-replicas",
          "deployment.kubernetes.io/max-replicas",
          ROLLOUT,
          "deployment.kubernetes.io/revision-history");

  /**
   * Matches the built-in Kubernetes finalizers, which Kubernetes adds again by itself. Other
   * finalizers are kept because a user may have set them, for example to delete an application's
   * resources.
   */
  private static final Pattern FINALIZER =
      Pattern.compile("foregroundDeletion|orphan|([^/]+\\.)?(kubernetes|k8s)\\.io(/.*)?");

  private final KubernetesObject object;
  private final JsonObject tree;
  private final ManagedFields managers;
  private final Consumer<String> changes;

  /**
   * Creates an editor for the tree of an object.
   *
   * @param changes receives a one-sentence description of each change that a user could notice
   */
  ServerFields(
      KubernetesObject object, JsonObject tree, ManagedFields managers, Consumer<String> changes) {
    this.object = object;
    this.tree = tree;
    this.managers = managers;
    this.changes = changes;
  }

  /** Removes the server-set fields from the manifest of an object that is to be created. */
  void remove() {
    JsonObject spec = Json.object(tree, "spec");
    if (object.is("batch", "Job")
        && hasFinished(tree)
        && !Json.text(spec, "suspend").equals("true")) {
      spec.addProperty("suspend", true);
      changes.accept("It had finished. It is restored as suspended, so that it doesn't run again.");
    }
    if (!object.isBuiltIn() && managers.hasStatusWriter()) {
      changes.accept("It is restored without its status, which only its operator can write.");
    }
    removeState();
    JsonObject metadata = Json.object(tree, "metadata");
    if (!Collections.disjoint(Json.object(metadata, "annotations").keySet(), LAST_APPLIED)) {
      changes.accept(
          "Its last-applied annotation is missing. Reapply the original manifest before you edit it; "
              + "otherwise the next kubectl apply keeps the fields that you remove.");
    }
    if (!object.controller().kind().equals("Deployment")
        && !Json.text(spec, "paused").equals("true")) {
      if (!Set.of("", "1").contains(Json.text(Json.object(metadata, "annotations"), ROLLOUT))) {
        changes.accept("Its rollout history is reset.");
      }
      removeAll(metadata, "annotations", ROLLOUT_ANNOTATIONS);
    }
    removeAll(metadata, "annotations", LAST_APPLIED);
    removeAll(metadata, "annotations", ANNOTATIONS);
    removeFinalizers(metadata);
    if (object.isBuiltIn()) {
      removeOfKind(spec, metadata);
    }
  }

  /**
   * Removes only the status and the server-set metadata, which no manifest may contain. The status
   * of a custom resource is kept unless it is written through the status subresource, because it is
   * otherwise ordinary data.
   */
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

  /** Removes the given keys from a map. The map itself is removed if it becomes empty. */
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
   * Removes the addresses that kube-apiserver assigned, because they may since have been allocated
   * to another Service. Node ports are kept because clients rely on them. The address of the
   * cluster's DNS service is also kept, because kubelets write it into each pod.
   */
  private void removeAddresses(JsonObject service, JsonObject labels) {
    if (!managers.mayBeSetByClient("healthCheckNodePort")
        && service.remove("healthCheckNodePort") != null) {
      changes.accept(
          "It gets a new port for health checks, because Kubernetes had assigned the old one.");
    }
    boolean fixed =
        managers.mayBeSetByClient("clusterIP")
            || managers.mayBeSetByClient("clusterIPs")
            || Json.text(labels, "kubernetes.io/cluster-service").equals("true")
            || Json.text(service, "clusterIP").equals("None");
    if (!fixed && service.remove("clusterIP") != null) {
      service.remove("clusterIPs");
      changes.accept("It gets a new cluster IP, because Kubernetes had assigned the old one.");
    }
  }

  static boolean hasFinished(JsonObject job) {
    return Json.objects(Json.object(job, "status"), "conditions").stream()
        .anyMatch(condition ->
            Set.of("Complete", "Failed").contains(Json.text(condition, "type"))
                && Json.text(condition, "status").equals("True"));
  }

  /**
   * Removes the selector and the generated labels, which refer to the Job's old UID. The Job's own
   * labels are also removed if they equal the template's labels, because Kubernetes copies them
   * from the template again.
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

  /** Removes the taints that reflect the node's state, because controllers maintain them. */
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
