package dev.rowan.features.history.kubernetes;

import com.google.common.primitives.Longs;
import com.google.gson.JsonObject;
import dev.rowan.base.kubernetes.Json;
import dev.rowan.base.kubernetes.KubernetesObject;
import dev.rowan.base.kubernetes.Metadata;
import dev.rowan.proto.rowanpb.ManifestEntry;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * A rollout that is on hold, so that some of the workload's pods still use an older template. The
 * controller cannot recreate that state. The objects of the older revision are therefore restored
 * as well, and the controller adopts them.
 *
 * @param newest the name of a StatefulSet's latest revision; empty for other kinds
 */
record HeldRollout(String newest) {
  private static final String REVISION_LABEL = "controller-revision-hash";

  /** Returns the object's rollout if it is on hold, and null otherwise. */
  static @Nullable HeldRollout of(KubernetesObject object, JsonObject tree) {
    JsonObject spec = Json.object(tree, "spec");
    JsonObject status = Json.object(tree, "status");
    boolean manual = Json.text(Json.object(spec, "updateStrategy"), "type").equals("OnDelete");
    String newest = Metadata.name(status, "updateRevision");
    boolean held =
        object.group().equals("apps")
            && switch (object.kind()) {
              // A paused Deployment does not create a ReplicaSet.
              case "Deployment" -> Json.text(spec, "paused").equals("true");
              case "StatefulSet" ->
                  (manual || hasPartition(spec))
                      && !Metadata.name(status, "currentRevision").equals(newest);
              case "DaemonSet" ->
                  manual
                      && count(status, "updatedNumberScheduled")
                          < count(status, "currentNumberScheduled");
              default -> false;
            };
    return held ? new HeldRollout(newest) : null;
  }

  private static boolean hasPartition(JsonObject spec) {
    return count(Json.object(spec, "updateStrategy", "rollingUpdate"), "partition") > 0;
  }

  private static long count(JsonObject from, String field) {
    return Objects.requireNonNullElse(Longs.tryParse(Json.text(from, field)), 0L);
  }

  /**
   * Returns whether a dependent of the workload has to be restored. Dependents of the latest
   * revision are skipped, because the controller recreates them.
   */
  boolean needs(KubernetesObject dependent) {
    JsonObject tree = newest.isEmpty() ? null : dependent.tree();
    return tree == null
        || !(dependent.name().equals(newest)
            || Json.text(Json.object(tree, "metadata", "labels"), REVISION_LABEL).equals(newest));
  }

  /**
   * Adds an explanation of how the workload is restored to its report entry. A StatefulSet also
   * needs a patch command, because its old revision is recorded only in its status.
   */
  static void describe(KubernetesObject workload, JsonObject tree, ManifestEntry.Builder entry) {
    JsonObject spec = Json.object(tree, "spec");
    if (workload.kind().equals("Deployment")) {
      entry.addChanges("It is paused, and is restored together with its ReplicaSets.");
    } else if (workload.kind().equals("StatefulSet") && hasPartition(spec)) {
      JsonObject patch = new JsonObject();
      patch.add("status", new JsonObject());
      Json.object(patch, "status")
          .addProperty(
              "currentRevision", Metadata.name(Json.object(tree, "status"), "currentRevision"));
      entry
          .addChanges(
              "Its partition keeps pods on an older revision, so those pods are restored "
                  + "too. Until you patch its status, their replacements get the latest "
                  + "revision.")
          .addCommands(
              Shell.line(
                  "kubectl",
                  "patch",
                  "statefulset",
                  workload.name(),
                  "-n",
                  workload.namespace(),
                  "--subresource=status",
                  "--type=merge",
                  "-p",
                  patch.toString()));
    } else {
      entry.addChanges(
          "It updates pods only when they are deleted, so its older pods are restored " + "too.");
    }
  }
}
