package dev.rowan.features.history.kubernetes;

import com.google.gson.JsonObject;
import dev.rowan.base.kubernetes.Json;
import dev.rowan.base.kubernetes.KubernetesObject;
import dev.rowan.base.kubernetes.LimitException;
import dev.rowan.base.kubernetes.ServedVersion;
import dev.rowan.proto.rowanpb.ManifestEntry;
import dev.rowan.proto.rowanpb.ManifestEntry.Fate;
import java.io.IOException;
import java.util.List;

/** Prints the manifest of one object, once all related objects are known. Not thread-safe. */
final class ManifestPrinter {
  private final boolean showSecrets;
  private final Owners owners;
  private final Volumes volumes;

  ManifestPrinter(boolean showSecrets, Owners owners, Volumes volumes) {
    this.showSecrets = showSecrets;
    this.owners = owners;
    this.volumes = volumes;
  }

  /** Turns an object's tree into its manifest. Returns false if the object needs no manifest. */
  private interface Edit {
    boolean apply(JsonObject tree, ManifestEntry.Builder entry) throws IOException;
  }

  /** Returns the manifest that creates an object. */
  Manifest created(KubernetesObject object) {
    return print(
        object,
        Fate.INCLUDED,
        (tree, entry) -> {
          prepare(object, tree, entry);
          return true;
        });
  }

  /**
   * Returns the manifest of an object that a {@link HeldRollout} needs. Its owner references are
   * removed so that the workload adopts it.
   */
  Manifest held(KubernetesObject object) {
    return print(
        object,
        Fate.INCLUDED,
        (tree, entry) -> {
          Json.object(tree, "metadata").remove("ownerReferences");
          prepare(object, tree, entry);
          return true;
        });
  }

  /**
   * Returns the manifest of a {@link GatingObjects gate} without its restrictions. It has no report
   * entry, because the gate's full manifest follows later and has one.
   */
  Manifest withoutRestrictions(KubernetesObject gate) {
    Manifest unrestricted =
        print(
            gate,
            Fate.INCLUDED,
            (tree, entry) -> {
              prepare(gate, tree, entry);
              entry.clearChanges();
              entry.addChanges(
                  "This object appears again at the end, with the restrictions that may "
                      + "reject other objects.");
              return GatingObjects.removeRestrictions(tree);
            });
    return new Manifest(unrestricted.yaml(), null);
  }

  private void prepare(KubernetesObject object, JsonObject tree, ManifestEntry.Builder entry) {
    ManagedFields managers = ManagedFields.of(object);
    if (!owners.update(tree, object.namespace())) {
      entry.addChanges(
          "Its owner doesn't exist yet. Once it does, a second run adds the owner " + "reference.");
    }
    if (object.is("", "PersistentVolumeClaim")) {
      volumes.bind(tree, entry);
    }
    if (HeldRollout.of(object, tree) != null) {
      HeldRollout.describe(object, tree, entry);
    }
    new ServerFields(object, tree, managers, entry::addChanges).remove();
    List<String> appliers = managers.appliers();
    if (!appliers.isEmpty()) {
      entry.addChanges(
          ("Its fields were managed by %s, whose next apply will conflict until you "
                  + "restore the field managers with --output ownership.")
              .formatted(String.join(" and ", appliers)));
    }
  }

  /**
   * Returns the manifest that restores the owner references of a recreated object. The manifest
   * repeats all other fields with their current values, because server-side apply would remove
   * omitted fields that the same manager had set.
   */
  Manifest withOwnersRestored(KubernetesObject now, KubernetesObject former) {
    return print(
        now,
        Fate.UPDATED,
        (tree, entry) -> {
          new ServerFields(now, tree, ManagedFields.of(now), entry::addChanges).removeState();
          return restoreOwners(now, tree, former, entry);
        });
  }

  /**
   * Returns a manifest for kubectl replace that restores the object's owner references and field
   * managers. An apply can't be used, because it can't set field managers.
   *
   * @param revision the revision of the object's last change, so that kube-apiserver refuses to
   *     overwrite a later change
   */
  Manifest replaced(KubernetesObject now, long revision, KubernetesObject former) {
    return print(
        now,
        Fate.UPDATED,
        (tree, entry) -> {
          JsonObject metadata = Json.object(tree, "metadata");
          metadata.addProperty("resourceVersion", Long.toString(revision));
          ManagedFields managers = ManagedFields.of(now);
          ManagedFields formerManagers = ManagedFields.of(former);
          boolean displaced = managers.displaces(formerManagers);
          if (displaced) {
            metadata.add("managedFields", managers.withFormerManagers(formerManagers));
            entry.addChanges("Its field managers are restored.");
          }
          return restoreOwners(now, tree, former, entry) || displaced;
        });
  }

  private boolean restoreOwners(
      KubernetesObject now, JsonObject tree, KubernetesObject former, ManifestEntry.Builder entry)
      throws IOException {
    boolean given = owners.restoreReferences(tree, former.decode(), now.namespace());
    if (given) {
      entry.addChanges("Its owner references are restored.");
    }
    return given;
  }

  private Manifest print(KubernetesObject object, Fate fate, Edit edit) {
    try {
      JsonObject tree = object.decode();
      boolean hidden = !showSecrets && object.isSecret();
      if (hidden) {
        // Hide the annotations first, because they are recognized by comparing them with the
        // Secret's values. The edit may remove a token, and its copy in an annotation would then
        // stay visible.
        SecretValues.hideCopies(tree);
      }
      ManifestEntry.Builder entry = Manifest.entry(object).setFate(fate);
      if (!edit.apply(tree, entry)) {
        return new Manifest("", null);
      }
      ServedVersion.replace(tree);
      if (hidden && SecretValues.hide(tree)) {
        entry.addChanges("The values are hidden. kube-apiserver refuses this Secret without them.");
      }
      if (hidden && SecretValues.removeCopies(tree)) {
        entry.addChanges("Left out: annotations of this Secret that may contain its values.");
      }
      return Manifest.of(entry.build(), YamlPrinter.print(tree));
    } catch (IOException e) {
      return Manifest.undecoded(object, Omission.UNDECODED);
    } catch (LimitException e) {
      Omission why = Omission.unreadable(String.valueOf(e.getMessage()));
      return Manifest.undecoded(object, why);
    }
  }
}
