package dev.rowan.features.history.kubernetes;

import com.google.gson.JsonObject;
import dev.rowan.base.kubernetes.Json;
import dev.rowan.base.kubernetes.KubernetesObject;
import dev.rowan.base.kubernetes.Metadata;
import java.util.HashSet;
import java.util.Set;

/** Finds the other objects whose existence affects an object's manifest. */
public final class RelatedNames {
  private RelatedNames() {}

  /**
   * Returns the names of an object's owners. For Endpoints, the result also includes the Service's
   * name, and for a PersistentVolumeClaim, the volume's name.
   */
  public static Set<String> of(KubernetesObject object) {
    Set<String> names = new HashSet<>();
    JsonObject tree = object.tree();
    if (tree != null) {
      for (JsonObject owner : Owners.references(tree)) {
        names.add(Metadata.name(owner, "name"));
      }
      if (object.is("", "Endpoints")) {
        names.add(object.name());
      } else if (object.is("", "PersistentVolumeClaim")) {
        names.add(Metadata.name(Json.object(tree, "spec"), "volumeName"));
      }
    }
    names.remove("");
    return names;
  }
}
