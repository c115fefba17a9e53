package dev.rowan.base.kubernetes;

import com.google.gson.JsonArray;
import com.google.gson.JsonObject;
import java.util.Set;

/**
 * Objects that others need, and that may also refuse them. A namespace may enforce a level of Pod
 * Security, and a LimitRange has both defaults and bounds. The manifests apply such a gate twice:
 * open before the workloads, and whole at the end.
 */
final class Gates {
  private static final String ENFORCE = "pod-security.kubernetes.io/enforce";
  private static final Set<String> BOUNDS = Set.of("min", "max", "maxLimitRequestRatio");

  private Gates() {}

  /** Whether an object has a part that may refuse others. */
  static boolean isGate(KubernetesObject object) {
    JsonObject tree =
        object.is("", "Namespace") || object.is("", "LimitRange") ? object.tree() : null;
    return tree != null && open(tree);
  }

  /** Removes that part from a gate. Returns whether there was one. */
  static boolean open(JsonObject gate) {
    if (Json.text(gate, "kind").equals("Namespace")) {
      return Json.object(gate, "metadata", "labels").remove(ENFORCE) != null;
    }
    JsonObject spec = Json.object(gate, "spec");
    JsonArray defaults = new JsonArray();
    boolean bounded = false;
    for (JsonObject limit : Json.objects(spec, "limits")) {
      bounded |= limit.keySet().removeAll(BOUNDS);
      if (limit.has("default") || limit.has("defaultRequest")) {
        defaults.add(limit);
      }
    }
    spec.add("limits", defaults);
    return bounded;
  }
}
