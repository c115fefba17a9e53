package dev.rowan.base.kubernetes;

import com.google.gson.JsonObject;
import dev.rowan.proto.rowanpb.ManifestEntry.Fate;
import java.io.IOException;
import java.util.ArrayList;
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

  /** Changes an object's tree into its manifest. Returns false if it needs none. */
  private interface Edit {
    boolean apply(JsonObject tree, List<String> changes) throws IOException;
  }

  /** The manifest that creates an object. */
  Manifest created(KubernetesObject object) {
    return print(
        object,
        Fate.INCLUDED,
        (tree, changes) -> {
          prepare(object, tree, changes);
          return true;
        });
  }

  /** The first manifest of a {@link Gates gate}. The second one reports on the object. */
  Manifest opened(KubernetesObject gate) {
    Manifest opened =
        print(
            gate,
            Fate.INCLUDED,
            (tree, changes) -> {
              prepare(gate, tree, changes);
              changes.clear();
              changes.add(
                  "This object comes again at the end, with the parts that may refuse others.");
              return Gates.open(tree);
            });
    return new Manifest(opened.yaml(), null);
  }

  private void prepare(KubernetesObject object, JsonObject tree, List<String> changes) {
    ManagedFields managers = object.managers();
    if (!owners.update(tree, object.namespace())) {
      changes.add("Its owner doesn't exist now. Once it does, a second run adds the reference.");
    }
    if (object.is("", "PersistentVolumeClaim")) {
      volumes.bind(tree, changes::add);
    }
    new ServerFields(object, tree, managers, changes::add).remove();
    List<String> appliers = managers.appliers();
    if (!appliers.isEmpty()) {
      changes.add(
          "Its fields belonged to %s, whose next apply conflicts until --output ownership returns them."
              .formatted(String.join(" and ", appliers)));
    }
  }

  /**
   * The manifest that gives an object that is back its owners. It has all fields as they are now,
   * because an apply removes the fields that its manager no longer names.
   */
  Manifest owned(KubernetesObject now, KubernetesObject former) {
    return print(
        now,
        Fate.UPDATED,
        (tree, changes) -> {
          new ServerFields(now, tree, now.managers(), changes::add).removeState();
          return giveOwners(now, tree, former, changes);
        });
  }

  /**
   * The object for kubectl replace, with its owners and field managers. An apply can't set
   * managers.
   *
   * @param revision of the object's last change. kube-apiserver refuses to undo a later one
   */
  Manifest replaced(KubernetesObject now, long revision, KubernetesObject former) {
    return print(
        now,
        Fate.UPDATED,
        (tree, changes) -> {
          JsonObject metadata = Json.object(tree, "metadata");
          metadata.addProperty("resourceVersion", Long.toString(revision));
          ManagedFields managers = now.managers();
          ManagedFields formerManagers = former.managers();
          boolean displaced = managers.displaces(formerManagers);
          if (displaced) {
            metadata.add("managedFields", managers.returnedTo(formerManagers));
            changes.add("It gets its field managers back.");
          }
          return giveOwners(now, tree, former, changes) || displaced;
        });
  }

  private boolean giveOwners(
      KubernetesObject now, JsonObject tree, KubernetesObject former, List<String> changes)
      throws IOException {
    boolean given = owners.giveBack(tree, former.decode(), now.namespace());
    if (given) {
      changes.add("It gets its owners back.");
    }
    return given;
  }

  private Manifest print(KubernetesObject object, Fate fate, Edit edit) {
    try {
      JsonObject tree = object.decode();
      boolean hidden = !showSecrets && object.isSecret();
      if (hidden) {
        SecretValues.hideCopies(tree); // first, because the edit may remove a token
      }
      List<String> changes = new ArrayList<>();
      if (!edit.apply(tree, changes)) {
        return new Manifest("", null);
      }
      ServedVersion.replace(tree);
      if (hidden && SecretValues.hide(tree)) {
        changes.add("The values are hidden. kube-apiserver refuses this Secret without them.");
      }
      if (hidden && SecretValues.removeCopies(tree)) {
        changes.add("Left out: annotations of this Secret that may hold its values.");
      }
      return Manifest.of(object, fate, changes, YamlPrinter.print(tree));
    } catch (IOException e) {
      return Manifest.undecoded(object, Omission.UNDECODED);
    } catch (LimitException e) {
      Omission why = Omission.unreadable(String.valueOf(e.getMessage()));
      return Manifest.undecoded(object, why);
    }
  }
}
