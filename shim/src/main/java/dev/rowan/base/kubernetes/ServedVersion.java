package dev.rowan.base.kubernetes;

import com.google.gson.JsonArray;
import com.google.gson.JsonElement;
import com.google.gson.JsonNull;
import com.google.gson.JsonObject;
import com.google.gson.JsonPrimitive;
import java.util.List;
import java.util.Map;

/** Converts stored objects as kube-apiserver does before it serves them. */
public final class ServedVersion {
  /**
   * The fields of a CustomResourceDefinition that apply to each of its versions, as pairs of the
   * v1beta1 name and the v1 name.
   */
  private static final List<List<String>> PER_VERSION_FIELDS =
      List.of(
          List.of("validation", "schema"),
          List.of("subresources", "subresources"),
          List.of("additionalPrinterColumns", "additionalPrinterColumns"),
          List.of("selectableFields", "selectableFields"));

  private static final String DEFINITIONS = "apiextensions.k8s.io/";

  /**
   * Maps an obsolete API version and a kind to the API version that kube-apiserver serves instead.
   */
  private static final Map<String, String> REPLACED =
      Map.of(
          "batch/v1beta1 CronJob", "batch/v1",
          "extensions/v1beta1 Ingress", "networking.k8s.io/v1",
          "networking.k8s.io/v1beta1 Ingress", "networking.k8s.io/v1",
          "networking.k8s.io/v1beta1 IngressClass", "networking.k8s.io/v1",
          "node.k8s.io/v1beta1 RuntimeClass", "node.k8s.io/v1",
          "policy/v1beta1 PodDisruptionBudget", "policy/v1",
          "storage.k8s.io/v1beta1 CSIDriver", "storage.k8s.io/v1");

  private ServedVersion() {}

  /**
   * Returns the API version that is served for a stored version. CustomResourceDefinitions are
   * still stored as v1beta1, although kube-apiserver no longer serves that version.
   */
  static String of(String storedVersion) {
    return storedVersion.equals(DEFINITIONS + "v1beta1") ? DEFINITIONS + "v1" : storedVersion;
  }

  static void convert(JsonObject object) {
    switch (Json.text(object, "apiVersion") + " " + Json.text(object, "kind")) {
      case "apps/v1 StatefulSet" -> addKindToClaims(object);
      case "v1 PersistentVolumeClaim" -> {
        // A PersistentVolumeClaim is stored without a phase until a controller processes it.
        if (!Json.object(object, "status").has("phase")) {
          Json.object(object, "status").addProperty("phase", "Pending");
        }
      }
      case "apiextensions.k8s.io/v1beta1 CustomResourceDefinition" -> convertDefinition(object);
      default -> {}
    }
  }

  /** Converts an object from an obsolete API version to a served one, so that it can be applied. */
  public static void replace(JsonObject object) {
    String kind = Json.text(object, "kind");
    String version = REPLACED.get(Json.text(object, "apiVersion") + " " + kind);
    if (version != null) {
      object.addProperty("apiVersion", version);
      JsonObject spec = Json.object(object, "spec");
      if (kind.equals("Ingress")) {
        convertIngress(spec);
      } else if (kind.equals("PodDisruptionBudget") && Json.object(spec, "selector").isEmpty()) {
        // An empty selector matches no pods in v1beta1, but all pods in v1.
        spec.remove("selector");
      }
    }
  }

  private static void convertIngress(JsonObject spec) {
    if (spec.remove("backend") instanceof JsonObject backend) {
      convertBackend(backend);
      spec.add("defaultBackend", backend);
    }
    for (JsonObject rule : Json.objects(spec, "rules")) {
      for (JsonObject path : Json.objects(Json.object(rule, "http"), "paths")) {
        convertBackend(Json.object(path, "backend"));
        if (!path.has("pathType")) {
          path.addProperty("pathType", "ImplementationSpecific");
        }
      }
    }
  }

  private static void convertBackend(JsonObject backend) {
    JsonElement name = backend.remove("serviceName");
    JsonElement number = backend.remove("servicePort");
    if (name != null && number != null) {
      JsonObject port = new JsonObject();
      boolean named = number instanceof JsonPrimitive given && given.isString();
      port.add(named ? "name" : "number", number);
      JsonObject service = new JsonObject();
      service.add("name", name);
      service.add("port", port);
      backend.add("service", service);
    }
  }

  /**
   * Adds apiVersion and kind to a StatefulSet's claim templates, which are complete objects but are
   * stored without these fields.
   */
  private static void addKindToClaims(JsonObject statefulSet) {
    for (JsonObject claim :
        Json.objects(Json.object(statefulSet, "spec"), "volumeClaimTemplates")) {
      claim.addProperty("apiVersion", "v1");
      claim.addProperty("kind", "PersistentVolumeClaim");
    }
  }

  private static void convertDefinition(JsonObject definition) {
    definition.addProperty("apiVersion", DEFINITIONS + "v1");
    JsonObject spec = Json.object(definition, "spec");
    JsonElement name = spec.remove("version");
    if (!(spec.get("versions") instanceof JsonArray) && name != null) {
      JsonObject version = new JsonObject();
      version.add("name", name);
      version.addProperty("served", true);
      version.addProperty("storage", true);
      JsonArray versions = new JsonArray();
      versions.add(version);
      spec.add("versions", versions);
    }
    List<JsonObject> versions = Json.objects(spec, "versions");
    renamePaths(spec);
    versions.forEach(ServedVersion::renamePaths);
    for (List<String> names : PER_VERSION_FIELDS) {
      JsonElement value = spec.remove(names.getFirst());
      if (value != null) {
        versions.forEach(version -> version.add(names.getLast(), value));
      }
    }
    if (Json.text(spec, "preserveUnknownFields").equals("false")) {
      spec.remove("preserveUnknownFields");
    }
    convertConversion(Json.object(spec, "conversion"));
  }

  private static void renamePaths(JsonObject version) {
    for (JsonObject column : Json.objects(version, "additionalPrinterColumns")) {
      JsonElement path = column.remove("JSONPath");
      if (path != null) {
        column.add("jsonPath", path);
      }
    }
  }

  private static void convertConversion(JsonObject conversion) {
    JsonElement config = conversion.remove("webhookClientConfig");
    JsonElement versions = conversion.remove("conversionReviewVersions");
    if (config != null || versions != null) {
      JsonObject webhook = new JsonObject();
      if (config != null) {
        webhook.add("clientConfig", config);
      }
      webhook.add("conversionReviewVersions", versions == null ? JsonNull.INSTANCE : versions);
      conversion.add("webhook", webhook);
    }
  }
}
