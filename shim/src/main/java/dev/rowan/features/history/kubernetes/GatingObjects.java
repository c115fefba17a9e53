package dev.rowan.features.history.kubernetes;

import com.google.gson.JsonArray;
import com.google.gson.JsonObject;
import dev.rowan.base.kubernetes.Json;
import dev.rowan.base.kubernetes.KubernetesObject;
import java.util.Set;

/**
 * Recognizes gates, and removes their restrictions. A gate is a Namespace or LimitRange that
 * workloads depend on, but that can also cause them to be rejected. For example, a namespace may
 * enforce a Pod Security level, and a LimitRange has bounds as well as defaults. The manifests
 * therefore apply a gate twice: without its restrictions before the workloads, and in full at the
 * end.
 */
final class GatingObjects {
  private static final String ENFORCE = "pod-security.kubernetes.io/enforce";
  private static final Set<String> BOUNDS = Set.of("min", "max", "maxLimitRequestRatio");

  private GatingObjects() {}

  /**
   * Returns whether the object contains a restriction that can cause other objects to be rejected.
   */
  static boolean isGate(KubernetesObject object) {
    JsonObject tree =
        object.is("", "Namespace") || object.is("", "LimitRange") ? object.tree() : null;
    return tree != null && removeRestrictions(tree);
  }

  /**
   * Removes the restrictions from a gating object such as a Namespace or LimitRange, and returns
   * whether it had any.
   */
  static boolean removeRestrictions(JsonObject gate) {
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
