package dev.rowan.base.kubernetes;

import com.google.gson.JsonArray;
import com.google.gson.JsonObject;
import java.util.HashSet;
import java.util.List;
import java.util.Set;

/** Removes what kube-apiserver and the scheduler add to a pod that has no controller. */
final class PodFields {
  private static final String ACCOUNT = "/var/run/secrets/kubernetes.io/serviceaccount";

  /**
   * The node may be gone. Ephemeral containers are rejected, and so are values that the pod's
   * classes no longer have.
   */
  private static final Set<String> FIELDS =
      Set.of(
          "ephemeralContainers",
          "nodeName",
          "overhead",
          "preemptionPolicy",
          "priority",
          "serviceAccount");

  private PodFields() {}

  static void remove(JsonObject spec) {
    spec.keySet().removeAll(FIELDS);
    String account = Json.text(spec, "serviceAccountName");
    Set<String> tokens = new HashSet<>();
    for (JsonObject volume : Json.objects(spec, "volumes")) {
      String name = Json.text(volume, "name");
      if (name.startsWith("kube-api-access-") || ServerFields.isTokenName(name, account)) {
        tokens.add(name);
      }
    }
    for (String containers : List.of("initContainers", "containers")) {
      for (JsonObject container : Json.objects(spec, containers)) {
        without(container, "volumeMounts", tokens, ACCOUNT);
      }
    }
    without(spec, "volumes", tokens, "");
  }

  /** Removes elements with one of the names and the path, and the list with its last one. */
  private static void without(JsonObject from, String list, Set<String> names, String path) {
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
