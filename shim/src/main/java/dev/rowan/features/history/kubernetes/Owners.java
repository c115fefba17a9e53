package dev.rowan.features.history.kubernetes;

import com.google.gson.JsonArray;
import com.google.gson.JsonObject;
import dev.rowan.base.kubernetes.Json;
import dev.rowan.base.kubernetes.KubernetesObject;
import dev.rowan.base.kubernetes.Metadata;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * The existing objects that manifests can refer to as owners. Kubernetes garbage-collects an object
 * if its owner's UID doesn't exist, so an owner reference must use the owner's current UID. Not
 * thread-safe.
 */
final class Owners {
  /**
   * The API groups of the built-in Kubernetes controllers. They are treated as one group, because a
   * kind may have moved between them.
   */
  static final Set<String> BUILT_IN_GROUPS = Set.of("", "apps", "batch", "extensions");

  private static final String REFERENCES = "ownerReferences";

  private final Set<String> uids = new HashSet<>();
  private final Map<ObjectName, String> uidsByIdentity = new HashMap<>();

  /** The identity that a recreated object shares with the deleted object that it replaces. */
  private record ObjectName(String group, String kind, String namespace, String name) {
    ObjectName {
      group = BUILT_IN_GROUPS.contains(group) ? "" : group;
    }
  }

  void add(KubernetesObject object) {
    uids.add(object.uid());
    uidsByIdentity.put(
        new ObjectName(object.group(), object.kind(), object.namespace(), object.name()),
        object.uid());
  }

  /**
   * Returns an owner's current UID, or null if the owner doesn't exist.
   *
   * @param namespace the namespace of the dependent object
   */
  @Nullable String currentUid(Metadata.Owner owner, String namespace) {
    if (uids.contains(owner.uid())) {
      return owner.uid();
    }
    String uid =
        uidsByIdentity.get(new ObjectName(owner.group(), owner.kind(), namespace, owner.name()));
    return uid != null
        ? uid
        : uidsByIdentity.get(new ObjectName(owner.group(), owner.kind(), "", owner.name()));
  }

  /**
   * Updates the UIDs in an object's owner references. Returns false if a reference was dropped
   * because its owner doesn't exist.
   */
  boolean update(JsonObject tree, String namespace) {
    List<JsonObject> references = references(tree);
    JsonArray kept = new JsonArray();
    for (JsonObject reference : references) {
      String uid = currentUid(Metadata.Owner.of(reference), namespace);
      if (uid != null) {
        reference.addProperty("uid", uid);
        kept.add(reference);
      }
    }
    set(tree, kept);
    return kept.size() == references.size();
  }

  /**
   * Restores the former owner references of a recreated object if the owners were recreated too.
   * Returns whether any reference was restored.
   *
   * <p>Owners that were never deleted are skipped. The object was recreated with its references to
   * those owners, so a missing reference must have been removed on purpose.
   */
  boolean restoreReferences(JsonObject tree, JsonObject former, String namespace) {
    JsonArray all = new JsonArray();
    references(tree).forEach(all::add);
    int known = all.size();
    for (JsonObject reference : missingReferences(tree, former)) {
      Metadata.Owner owner = Metadata.Owner.of(reference);
      String uid = currentUid(owner, namespace);
      if (uid != null && !uid.equals(owner.uid())) {
        reference.addProperty("uid", uid);
        all.add(reference);
      }
    }
    set(tree, all);
    return all.size() > known;
  }

  /**
   * Returns the former owner references that an object is missing. The reference to the former
   * controller is excluded if the object has a new controller, because an object can have only one.
   */
  static List<JsonObject> missingReferences(JsonObject tree, JsonObject former) {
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
