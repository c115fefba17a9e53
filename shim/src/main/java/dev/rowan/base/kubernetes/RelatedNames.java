package dev.rowan.base.kubernetes;

import com.google.gson.JsonObject;
import java.util.HashSet;
import java.util.Set;

/** Finds the other objects whose existence changes an object's manifest. */
public final class RelatedNames {
  private RelatedNames() {}

  /** The names of an object's owners, of the Service of Endpoints, and of a claim's volume. */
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
