package dev.rowan.features.history.kubernetes;

import com.google.gson.JsonArray;
import com.google.gson.JsonObject;
import dev.rowan.base.kubernetes.Json;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.function.Consumer;

/**
 * Removes the fields that kube-apiserver and the scheduler have added to a pod that has no
 * controller.
 */
final class PodFields {
  private static final String ACCOUNT = "/var/run/secrets/kubernetes.io/serviceaccount";

  /**
   * The fields that are always removed. kube-apiserver rejects a new pod that has ephemeral
   * containers, or values that don't match the pod's current priority class or runtime class.
   */
  private static final Set<String> FIELDS =
      Set.of("ephemeralContainers", "overhead", "preemptionPolicy", "priority", "serviceAccount");

  private PodFields() {}

  static void remove(JsonObject spec, ManagedFields managers, Consumer<String> changes) {
    if (!managers.mayBeSetByClient("nodeName") && spec.remove("nodeName") != null) {
      changes.accept("It will be rescheduled, possibly on another node.");
    }
    if (spec.has("ephemeralContainers")) {
      changes.accept("It is restored without its ephemeral containers.");
    }
    spec.keySet().removeAll(FIELDS);
    Set<String> tokens = new HashSet<>();
    for (JsonObject volume : Json.objects(spec, "volumes")) {
      String name = Json.text(volume, "name");
      if (name.startsWith("kube-api-access-")) {
        tokens.add(name);
      }
    }
    for (String containers : List.of("initContainers", "containers")) {
      for (JsonObject container : Json.objects(spec, containers)) {
        removeMatching(container, "volumeMounts", tokens, ACCOUNT);
      }
    }
    removeMatching(spec, "volumes", tokens, "");
  }

  /**
   * Removes the list elements that have one of the given names and the given mount path. The list
   * itself is removed if it becomes empty.
   */
  private static void removeMatching(JsonObject from, String list, Set<String> names, String path) {
    JsonArray kept = new JsonArray();
    for (JsonObject element : Json.objects(from, list)) {
      if (!names.contains(Json.text(element, "name"))
          || !Json.text(element, "mountPath").equals(path)) {
        kept.add(element);
      }
    }
    from.remove(list);
    if (!kept.isEmpty()) {
      from.add(list, kept);
    }
  }
}
