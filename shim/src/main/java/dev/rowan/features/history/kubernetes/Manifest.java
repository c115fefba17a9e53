package dev.rowan.features.history.kubernetes;

import dev.rowan.base.kubernetes.KubernetesObject;
import dev.rowan.proto.rowanpb.ManifestEntry;
import dev.rowan.proto.rowanpb.ManifestEntry.Fate;
import org.jspecify.annotations.Nullable;

/**
 * The part of a manifest file that belongs to one object.
 *
 * @param yaml a document or a comment, ending with a line break; empty if nothing is written for
 *     the object
 * @param entry the object's report entry; if an object has two documents, this is null for the
 *     first
 */
public record Manifest(String yaml, @Nullable ManifestEntry entry) {
  /**
   * Creates the manifest of an object, preceded by comments that describe the changes made to it.
   */
  static Manifest of(ManifestEntry entry, String yaml) {
    StringBuilder text = new StringBuilder();
    entry.getChangesList().forEach(change -> text.append(comment(change)));
    entry.getCommandsList().forEach(command -> text.append(comment("Then run: " + command)));
    return new Manifest(text + yaml, entry);
  }

  /**
   * Creates the placeholder comment for an omitted object. Objects that Kubernetes generates get no
   * comment.
   */
  static Manifest without(ManifestEntry.Builder object, Omission why) {
    return without(object, why, "");
  }

  /**
   * Creates the placeholder comment for an object that can't be decoded. The comment includes the
   * API version, because the version may be the reason why decoding failed.
   */
  static Manifest undecoded(KubernetesObject object, Omission why) {
    return without(entry(object), why, object.name().isEmpty() ? "" : object.apiVersion() + " ");
  }

  private static Manifest without(ManifestEntry.Builder object, Omission why, String version) {
    ManifestEntry entry = object.setFate(why.fate()).setReason(why.reason()).build();
    String text = "Left out, because " + why.reason() + ": " + version + title(entry);
    return new Manifest(why.fate() == Fate.GENERATED ? "" : comment(text), entry);
  }

  static ManifestEntry.Builder entry(KubernetesObject object) {
    return ManifestEntry.newBuilder()
        .setKey(object.key())
        .setKind(object.kind())
        .setNamespace(object.namespace())
        .setName(object.name());
  }

  /**
   * Returns a display name for an object, such as "Secret shop/token". The key is used if the name
   * is unknown.
   */
  public static String title(ManifestEntry entry) {
    String namespace = entry.getNamespace();
    if (!entry.getName().isEmpty()) {
      return entry.getKind() + " " + (namespace.isEmpty() ? "" : namespace + "/") + entry.getName();
    }
    return entry.getKey().isEmpty()
        ? "every " + entry.getKind() + (namespace.isEmpty() ? "" : " of " + namespace)
        : RawValues.name(entry.getKey());
  }

  /**
   * Formats a YAML comment. Control characters are replaced, because a line break in a name would
   * end the comment, and kubectl would apply the text after it.
   */
  private static String comment(String text) {
    return "# " + ControlCharacters.replace(text, _ -> "?") + "\n";
  }
}
