package dev.rowan.features.history.kubernetes;

import com.google.gson.JsonArray;
import com.google.gson.JsonElement;
import com.google.gson.JsonObject;
import dev.rowan.base.kubernetes.Json;
import dev.rowan.base.kubernetes.LimitException;
import dev.rowan.base.kubernetes.MessageTypes;
import java.util.HashSet;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * Finds the path under which kube-apiserver stores a built-in resource, given any name that kubectl
 * accepts for it: deploy, Deployment, deployments, deployments.apps or deployments.v1.apps.
 */
public final class ResourcePaths {
  /** The paths of resources that aren't stored under their own name. */
  private static final Map<String, String> MOVED =
      Map.of(
          "nodes", "minions",
          "services", "services/specs",
          "endpoints", "services/endpoints",
          "ingresses", "ingress",
          "replicationcontrollers", "controllers",
          "customresourcedefinitions", "apiextensions.k8s.io/customresourcedefinitions",
          "apiservices", "apiregistration.k8s.io/apiservices");

  private static final Map<String, String> SHORT =
      Map.ofEntries(
          Map.entry("cj", "cronjob"),
          Map.entry("cm", "configmap"),
          Map.entry("crd", "customresourcedefinition"),
          Map.entry("crds", "customresourcedefinition"),
          Map.entry("csr", "certificatesigningrequest"),
          Map.entry("deploy", "deployment"),
          Map.entry("ds", "daemonset"),
          Map.entry("ep", "endpoints"),
          Map.entry("ev", "event"),
          Map.entry("hpa", "horizontalpodautoscaler"),
          Map.entry("ing", "ingress"),
          Map.entry("ip", "ipaddress"),
          Map.entry("limits", "limitrange"),
          Map.entry("netpol", "networkpolicy"),
          Map.entry("no", "node"),
          Map.entry("ns", "namespace"),
          Map.entry("pc", "priorityclass"),
          Map.entry("pdb", "poddisruptionbudget"),
          Map.entry("po", "pod"),
          Map.entry("pv", "persistentvolume"),
          Map.entry("pvc", "persistentvolumeclaim"),
          Map.entry("quota", "resourcequota"),
          Map.entry("rc", "replicationcontroller"),
          Map.entry("rs", "replicaset"),
          Map.entry("sa", "serviceaccount"),
          Map.entry("sc", "storageclass"),
          Map.entry("sts", "statefulset"),
          Map.entry("svc", "service"),
          Map.entry("vac", "volumeattributesclass"));

  /** Matches an API version, either on its own or followed by a group. */
  private static final Pattern VERSION = Pattern.compile("^v[0-9]+((alpha|beta)[0-9]+)?(\\.|$)");

  private ResourcePaths() {}

  /**
   * A resource name as entered by a user, converted to lower case. The group is empty if none was
   * specified.
   */
  public record Name(String word, String group) {
    public static Name of(String text) {
      String[] parts = text.toLowerCase(Locale.ROOT).split("\\.", 2);
      return new Name(
          parts[0], parts.length == 1 ? "" : VERSION.matcher(parts[1]).replaceFirst(""));
    }
  }

  /**
   * Returns the resource's path under --etcd-prefix, such as services/specs, or null if the
   * resource isn't built in.
   */
  public static @Nullable String of(Name name) {
    String word = SHORT.getOrDefault(name.word, name.word);
    for (String type : MessageTypes.kinds()) {
      String kind = type.substring(type.indexOf(' ') + 1).toLowerCase(Locale.ROOT);
      boolean inGroup = name.group.isEmpty() || type.startsWith(name.group + "/");
      if (inGroup && (word.equals(kind) || word.equals(plural(kind)))) {
        return MOVED.getOrDefault(plural(kind), plural(kind));
      }
    }
    return null;
  }

  /** Returns the plural that Kubernetes derives from a lower-case kind. */
  public static String plural(String kind) {
    if (kind.equals("endpoints")) {
      return kind;
    }
    return kind.endsWith("s") ? kind + "es" : kind.replaceFirst("(?<![aeiou])y$", "ie") + "s";
  }

  /**
   * Returns the singular name, the kind and the short names from the YAML of a
   * CustomResourceDefinition, in lower case.
   */
  public static Set<String> namesIn(String definition) {
    JsonObject tree;
    try {
      tree = MappingParser.parse(definition);
    } catch (LimitException e) {
      return Set.of();
    }
    JsonObject names = Json.object(tree == null ? new JsonObject() : tree, "spec", "names");
    Set<String> all = new HashSet<>();
    all.add(Json.text(names, "singular"));
    all.add(Json.text(names, "kind").toLowerCase(Locale.ROOT));
    if (names.get("shortNames") instanceof JsonArray shortNames) {
      shortNames.asList().stream()
          .filter(JsonElement::isJsonPrimitive)
          .forEach(each -> all.add(each.getAsString()));
    }
    return all;
  }
}
