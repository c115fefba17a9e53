package dev.rowan.features.history.kubernetes;

import com.google.gson.JsonElement;
import com.google.gson.JsonObject;
import com.google.protobuf.ByteString;
import dev.rowan.base.kubernetes.Json;
import dev.rowan.base.kubernetes.KubernetesObject;
import dev.rowan.base.kubernetes.LimitException;
import dev.rowan.base.kubernetes.UndecodableValues;
import dev.rowan.proto.rowanpb.Difference;
import dev.rowan.proto.rowanpb.Explanation;
import java.io.IOException;
import java.util.List;
import java.util.Set;

/**
 * Summarizes which fields a put changed, and which field manager changed them. The summary never
 * reveals the hidden values of a Secret.
 */
public final class ChangeSummary {
  private static final int DIFFERENCES_MAX = 5;

  /**
   * The size limit, in bytes, for comparing values that aren't Kubernetes objects. Parsing such
   * values as YAML is slow.
   */
  private static final int TEXT_BYTES_MAX = 64 << 10;

  /** Annotations that change only as a side effect of changes to other fields. */
  private static final Set<String> BOOKKEEPING =
      Set.of(
          "kubectl.kubernetes.io/last-applied-configuration",
          "objectset.rio.cattle.io/applied",
          "deployment.kubernetes.io/desired-replicas",
          "deployment.kubernetes.io/max-replicas",
          "deployment.kubernetes.io/revision",
          "deprecated.daemonset.template.generation",
          "endpoints.kubernetes.io/last-change-trigger-time");

  private static final Difference HIDDEN =
      Difference.newBuilder().setText("hidden values changed").build();

  private ChangeSummary() {}

  /** Summarizes the creation of a key. */
  public static Explanation.Builder ofCreation(ByteString key, ByteString value) {
    Explanation.Builder summary = Explanation.newBuilder();
    KubernetesObject object = KubernetesObject.of(key, value);
    return object == null
        ? summary
        : summary
            .setKind(object.kind())
            .setManager(
                ManagedFields.of(object).managerOfChange(ManagedFields.NONE, List.of(), false));
  }

  /** Summarizes the deletion of a key. */
  public static Explanation.Builder ofDeletion(ByteString key, ByteString value) {
    KubernetesObject object = KubernetesObject.of(key, value);
    return Explanation.newBuilder().setGenerated(object != null && Manifests.isRoutine(object));
  }

  /**
   * Summarizes an update of a key. No differences are reported for values that can't be decoded.
   */
  public static Explanation.Builder of(
      ByteString key, ByteString before, ByteString after, boolean showSecrets) {
    Explanation.Builder summary = Explanation.newBuilder();
    KubernetesObject old = KubernetesObject.of(key, before);
    KubernetesObject now = KubernetesObject.of(key, after);
    try {
      if (old != null && now != null) {
        compare(old, now, showSecrets, summary.setKind(now.kind()));
      } else if (old == null && now == null && isText(key, before) && isText(key, after)) {
        add(
            ValueChanges.brief(
                ValueChanges.fields(RawValues.plain(before)),
                ValueChanges.fields(RawValues.plain(after))),
            summary);
      }
    } catch (IOException | LimitException e) {
      // The error is ignored because the key's detail page shows the value and explains why it
      // can't be decoded.
    }
    return summary;
  }

  private static boolean isText(ByteString key, ByteString value) {
    return value.size() <= TEXT_BYTES_MAX
        && value.isValidUtf8()
        && !UndecodableValues.mayBeSecret(key, value);
  }

  private static void compare(
      KubernetesObject old, KubernetesObject now, boolean showSecrets, Explanation.Builder summary)
      throws IOException {
    List<String> path =
        addDifferences(old, now, !showSecrets && (old.isSecret() || now.isSecret()), summary);
    summary.setManager(
        ManagedFields.of(now)
            .managerOfChange(ManagedFields.of(old), path, summary.getStatusOnly()));
  }

  /** Adds the differences to the summary, and returns the path of the first field that differs. */
  private static List<String> addDifferences(
      KubernetesObject old, KubernetesObject now, boolean hidden, Explanation.Builder summary)
      throws IOException {
    JsonObject before = withoutBookkeeping(old.decode());
    JsonObject after = withoutBookkeeping(now.decode());
    if (hidden) {
      boolean valuesDiffer = !Json.object(before, "data").equals(Json.object(after, "data"));
      for (JsonObject secret : List.of(before, after)) {
        SecretValues.hideCopies(secret);
        var _ = SecretValues.hide(secret);
      }
      if (valuesDiffer) {
        summary.addDifferences(HIDDEN);
      }
    }
    JsonObject statusBefore = extractStatus(before);
    JsonObject statusAfter = extractStatus(after);
    ValueChanges changes = ValueChanges.brief(before, after);
    if (changes.count() == 0 && summary.getDifferencesCount() == 0) {
      changes = ValueChanges.brief(statusBefore, statusAfter);
      summary.setStatusOnly(true);
    }
    add(changes, summary);
    return changes.firstPath();
  }

  private static JsonObject withoutBookkeeping(JsonObject tree) {
    JsonObject metadata = Json.object(tree, "metadata");
    metadata.keySet().removeAll(Set.of("generation", "resourceVersion"));
    JsonObject annotations = Json.object(metadata, "annotations");
    annotations.keySet().removeAll(BOOKKEEPING);
    if (annotations.isEmpty()) {
      metadata.remove("annotations");
    }
    return tree;
  }

  /**
   * Removes the object's status field, and returns it in a separate JSON object. Neither object is
   * left empty, because the comparison would treat an empty object as a single value.
   */
  private static JsonObject extractStatus(JsonObject tree) {
    JsonObject taken = new JsonObject();
    taken.addProperty("kind", "");
    JsonElement status = tree.remove("status");
    if (status != null && !status.equals(new JsonObject())) {
      taken.add("status", status);
    }
    return taken;
  }

  private static void add(ValueChanges changes, Explanation.Builder summary) {
    int shown = Math.min(changes.count(), DIFFERENCES_MAX);
    summary
        .addAllDifferences(changes.first().subList(0, shown))
        .setMoreDifferences(changes.count() - shown);
  }
}
