package dev.rowan.base.kubernetes;

import com.google.gson.JsonArray;
import com.google.gson.JsonObject;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * The objects that exist now, and that manifests may name as owners. Kubernetes deletes an object
 * whose owner's uid doesn't exist. So a reference needs the uid that its owner has now. Not
 * thread-safe.
 */
final class Owners {
  /** Groups of Kubernetes' own controllers. A kind has moved between some of them. */
  static final Set<String> OWN_GROUPS = Set.of("", "apps", "batch", "extensions");

  private static final String REFERENCES = "ownerReferences";

  private final Set<String> uids = new HashSet<>();
  private final Map<Place, String> uidsByPlace = new HashMap<>();

  /** What an object has in common with the deleted one that it replaces. */
  private record Place(String group, String kind, String namespace, String name) {
    Place {
      group = OWN_GROUPS.contains(group) ? "" : group;
    }
  }

  void add(KubernetesObject object) {
    uids.add(object.uid());
    uidsByPlace.put(
        new Place(object.group(), object.kind(), object.namespace(), object.name()), object.uid());
  }

  /** The uid that the owner of an object in this namespace has now; null if it doesn't exist. */
  @Nullable String uidNow(Metadata.Owner owner, String namespace) {
    if (uids.contains(owner.uid())) {
      return owner.uid();
    }
    String uid = uidsByPlace.get(new Place(owner.group(), owner.kind(), namespace, owner.name()));
    return uid != null
        ? uid
        : uidsByPlace.get(new Place(owner.group(), owner.kind(), "", owner.name()));
  }

  /** Updates the uids of an object's references. Returns false if an owner had to be dropped. */
  boolean update(JsonObject tree, String namespace) {
    List<JsonObject> references = references(tree);
    JsonArray kept = new JsonArray();
    for (JsonObject reference : references) {
      String uid = uidNow(Metadata.Owner.of(reference), namespace);
      if (uid != null) {
        reference.addProperty("uid", uid);
        kept.add(reference);
      }
    }
    set(tree, kept);
    return kept.size() == references.size();
  }

  /**
   * Gives an object that is back the former owners that are back too. Returns whether it got any.
   * An owner that has survived doesn't count: the manifests had that reference, so somebody has
   * created the object without it on purpose.
   */
  boolean giveBack(JsonObject tree, JsonObject former, String namespace) {
    JsonArray all = new JsonArray();
    references(tree).forEach(all::add);
    int known = all.size();
    for (JsonObject reference : lacking(tree, former)) {
      Metadata.Owner owner = Metadata.Owner.of(reference);
      String uid = uidNow(owner, namespace);
      if (uid != null && !uid.equals(owner.uid())) {
        reference.addProperty("uid", uid);
        all.add(reference);
      }
    }
    set(tree, all);
    return all.size() > known;
  }

  /** The former references that an object lacks. It can't get a second controller. */
  static List<JsonObject> lacking(JsonObject tree, JsonObject former) {
    List<JsonObject> references = references(tree);
    Set<String> named = references.stream().map(Owners::title).collect(Collectors.toSet());
    boolean controlled = references.stream().anyMatch(Owners::isController);
    return references(former).stream()
        .filter(each -> !named.contains(title(each)) && !(controlled && isController(each)))
        .toList();
  }

  static List<JsonObject> references(JsonObject tree) {
    return Json.objects(Json.object(tree, "metadata"), REFERENCES);
  }

  private static String title(JsonObject reference) {
    return Json.text(reference, "kind") + "/" + Json.text(reference, "name");
  }

  private static boolean isController(JsonObject reference) {
    return Json.text(reference, "controller").equals("true");
  }

  private static void set(JsonObject tree, JsonArray references) {
    JsonObject metadata = Json.object(tree, "metadata");
    metadata.remove(REFERENCES);
    if (!references.isEmpty()) {
      metadata.add(REFERENCES, references);
    }
  }
}
