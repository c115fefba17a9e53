package dev.rowan.features.history.kubernetes;

import com.google.gson.JsonArray;
import com.google.gson.JsonObject;
import dev.rowan.base.kubernetes.Json;
import dev.rowan.base.kubernetes.LimitException;
import dev.rowan.base.kubernetes.Metadata;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.stream.Stream;

/**
 * Determines why a namespace is stuck in Terminating, based on its remaining objects. Not
 * thread-safe.
 */
public final class NamespaceTermination {
  private static final int NAMED_MAX = 20;

  /** The finalizers of a PersistentVolumeClaim that is only waiting for its pods to be deleted. */
  private static final String PROTECTED = "[\"kubernetes.io/pvc-protection\"]";

  private final List<String> reasons = new ArrayList<>();
  private final List<String> commands = new ArrayList<>();
  private final List<String> retainCommands = new ArrayList<>();
  private int blockers;

  /** Adds the namespace or one of its objects. */
  public void add(String yaml) {
    JsonObject tree;
    try {
      tree = MappingParser.parse(yaml);
    } catch (LimitException e) {
      return;
    }
    if (tree == null) {
      return;
    }
    JsonObject metadata = Json.object(tree, "metadata");
    String kind = Metadata.name(tree, "kind");
    if (kind.equals("Namespace")) {
      addFailures(tree);
    }
    String volume = Json.text(Json.object(tree, "spec"), "volumeName");
    if (kind.equals("PersistentVolumeClaim") && !volume.isEmpty()) {
      retainCommands.add(
          Shell.line(
              List.of(
                  "kubectl",
                  "patch",
                  "pv/" + volume,
                  "-p",
                  "{\"spec\":{\"persistentVolumeReclaimPolicy\":\"Retain\"}}")));
    }
    if (!metadata.has("deletionTimestamp")) {
      return;
    }
    String version = Metadata.name(tree, "apiVersion");
    String group = version.contains("/") ? "." + version.substring(0, version.indexOf('/')) : "";
    String name = kind.toLowerCase(Locale.ROOT) + group + "/" + Metadata.name(metadata, "name");
    List<String> words = new ArrayList<>(List.of("kubectl"));
    if (metadata.has("namespace")) {
      words.addAll(List.of("-n", Metadata.name(metadata, "namespace")));
    }
    if (metadata.get("finalizers") instanceof JsonArray finalizers
        && !finalizers.isEmpty()
        && !finalizers.toString().equals(PROTECTED)) {
      words.addAll(
          List.of("patch", name, "--type=merge", "-p", "{\"metadata\":{\"finalizers\":null}}"));
      addBlocker(
          name + " is waiting for the finalizers " + Metadata.truncate(finalizers.toString()),
          words);
    } else if (kind.equals("Pod")) {
      words.addAll(List.of("delete", name, "--force", "--grace-period=0"));
      addBlocker(name + " is waiting for its node", words);
    }
  }

  /**
   * Adds the failures that the namespace's status conditions report. An unavailable API can block
   * the deletion of a namespace even if no objects remain.
   */
  private void addFailures(JsonObject namespace) {
    for (JsonObject condition : Json.objects(Json.object(namespace, "status"), "conditions")) {
      if (Json.text(condition, "type").endsWith("Failure")
          && Json.text(condition, "status").equals("True")) {
        reasons.add(Metadata.name(condition, "message"));
      }
    }
  }

  private void addBlocker(String reason, List<String> command) {
    if (++blockers <= NAMED_MAX) {
      reasons.add(reason);
      commands.add(Shell.line(command));
    }
  }

  /** Returns the reasons why the namespace is blocked. The strings are not escaped. */
  public List<String> reasons() {
    return blockers <= NAMED_MAX
        ? reasons
        : Stream.concat(reasons.stream(), Stream.of("and " + (blockers - NAMED_MAX) + " more"))
            .toList();
  }

  /**
   * Returns commands that force the removal of the namespace's remaining objects, skipping their
   * clean-up. The first commands mark the volumes as retained, so that they aren't deleted along
   * with their claims.
   */
  public List<String> commands() {
    return Stream.concat(retainCommands.stream(), commands.stream()).toList();
  }
}
