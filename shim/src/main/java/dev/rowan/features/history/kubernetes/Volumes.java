package dev.rowan.features.history.kubernetes;

import com.google.gson.JsonObject;
import dev.rowan.base.kubernetes.Json;
import dev.rowan.base.kubernetes.KubernetesObject;
import dev.rowan.base.kubernetes.Metadata;
import dev.rowan.proto.rowanpb.ManifestEntry;
import java.util.HashSet;
import java.util.Set;

/** The PersistentVolumes to which restored claims can be bound. Not thread-safe. */
final class Volumes {
  /**
   * The annotation that marks a claim whose volume was chosen by the controller rather than by the
   * client.
   */
  private static final String BOUND_BY_CONTROLLER = "pv.kubernetes.io/bound-by-controller";

  private final Set<String> restored = new HashSet<>();

  /** The volumes that have outlived their claims. They still refer to the UID of the old claim. */
  private final Set<String> retained = new HashSet<>();

  /** Registers a volume that the manifests restore. */
  void addRestored(KubernetesObject volume) {
    JsonObject tree = volume.tree();
    if (tree != null && GeneratedObjects.omission(volume, tree) == null) {
      restored.add(volume.name());
    }
  }

  /** Registers a volume that currently exists. */
  void addExisting(KubernetesObject volume) {
    JsonObject tree = volume.tree();
    if (tree != null
        && !volume.isTerminating()
        && Json.text(Json.object(tree, "spec"), "persistentVolumeReclaimPolicy").equals("Retain")) {
      retained.add(volume.name());
    }
  }

  /**
   * Removes a claim's reference to a volume that no longer exists, unless a client explicitly
   * requested that volume.
   */
  void bind(JsonObject tree, ManifestEntry.Builder entry) {
    JsonObject claim = Json.object(tree, "spec");
    String name = Json.text(claim, "volumeName");
    if (name.isEmpty() || restored.contains(name)) {
      return;
    }
    if (retained.contains(name)) {
      entry
          .addChanges(
              "It keeps its volume and its data. If the volume is Released, the claim "
                  + "stays pending until you patch the volume.")
          .addCommands(
              Shell.line(
                  "kubectl",
                  "patch",
                  "pv",
                  Metadata.truncate(name),
                  "--type",
                  "json",
                  "-p",
                  "[{\"op\":\"remove\",\"path\":\"/spec/claimRef/uid\"}]"));
    } else if (!Json.object(tree, "metadata", "annotations").has(BOUND_BY_CONTROLLER)) {
      entry.addChanges("It will wait for the volume that it refers to, which no longer exists.");
    } else {
      claim.remove("volumeName");
      entry.addChanges("Its volume no longer exists. It gets a new, empty one.");
    }
  }
}
