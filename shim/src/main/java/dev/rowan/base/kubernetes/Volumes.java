package dev.rowan.base.kubernetes;

import com.google.gson.JsonObject;
import dev.rowan.proto.rowanpb.ManifestEntry;
import java.util.HashSet;
import java.util.Set;

/** The PersistentVolumes to which claims can be bound again. Not thread-safe. */
final class Volumes {
  /** Marks a claim that didn't name its volume itself. */
  private static final String CHOSEN_BY_BINDER = "pv.kubernetes.io/bound-by-controller";

  private final Set<String> restored = new HashSet<>();

  /** Volumes that have outlived their claims. They still name the old claim's uid. */
  private final Set<String> retained = new HashSet<>();

  /** Registers a volume of the manifests. */
  void addRestored(KubernetesObject volume) {
    JsonObject tree = volume.tree();
    if (tree != null && GeneratedObjects.omission(volume, tree) == null) {
      restored.add(volume.name());
    }
  }

  /** Registers a volume that exists now. */
  void addExisting(KubernetesObject volume) {
    JsonObject tree = volume.tree();
    if (tree != null
        && !volume.isTerminating()
        && Json.text(Json.object(tree, "spec"), "persistentVolumeReclaimPolicy").equals("Retain")) {
      retained.add(volume.name());
    }
  }

  /**
   * Removes a claim's reference to a volume that is gone, unless a client has chosen that volume.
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
              "It keeps its volume and the data. If the volume is Released, the claim waits until you patch it.")
          .addCommands(
              Shell.line(
                  "kubectl",
                  "patch",
                  "pv",
                  Metadata.cut(name),
                  "--type",
                  "json",
                  "-p",
                  "[{\"op\":\"remove\",\"path\":\"/spec/claimRef/uid\"}]"));
    } else if (!Json.object(tree, "metadata", "annotations").has(CHOSEN_BY_BINDER)) {
      entry.addChanges("It waits for the volume that it names, which no longer exists.");
    } else {
      claim.remove("volumeName");
      entry.addChanges("Its volume is gone. It gets a new, empty one.");
    }
  }
}
