package dev.rowan.base.kubernetes;

import com.google.gson.JsonObject;
import java.util.HashSet;
import java.util.Set;

/** Finds the other objects whose existence changes an object's manifest. */
public final class RelatedNames {
  private RelatedNames() {}

  /** The names of an object's owners, and of the Service that Endpoints belong to. */
  public static Set<String> of(KubernetesObject object) {
    Set<String> names = new HashSet<>();
    JsonObject tree = object.tree();
    if (tree != null) {
      for (JsonObject owner : Json.objects(Json.object(tree, "metadata"), "ownerReferences")) {
        names.add(Metadata.name(owner, "name"));
      }
      if (object.is("", "Endpoints")) {
        names.add(object.name());
      }
    }
    return names;
  }
}
