package dev.rowan.base.kubernetes;

import dev.rowan.proto.rowanpb.ManifestEntry;
import dev.rowan.proto.rowanpb.ManifestEntry.Fate;
import org.jspecify.annotations.Nullable;

/**
 * What a file of manifests has for one object.
 *
 * @param yaml a document or a comment that ends with a line break; empty if the file has nothing
 * @param entry null for the first of an object's two documents
 */
public record Manifest(String yaml, @Nullable ManifestEntry entry) {
  /** An object's document. Comments before it name the changes. */
  static Manifest of(ManifestEntry entry, String yaml) {
    StringBuilder text = new StringBuilder();
    entry.getChangesList().forEach(change -> text.append(comment(change)));
    entry.getCommandsList().forEach(command -> text.append(comment("Then run: " + command)));
    return new Manifest(text + yaml, entry);
  }

  /** The file has a comment for an object that is left out, unless Kubernetes generates it. */
  static Manifest without(ManifestEntry.Builder object, Omission why) {
    return without(object, why, "");
  }

  /**
   * The comment for an object that can't be decoded also names its version, which may be the cause.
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

  /** Names an object, such as "Secret shop/token". The key stands in for an unknown name. */
  public static String title(ManifestEntry entry) {
    String namespace = entry.getNamespace();
    if (!entry.getName().isEmpty()) {
      return entry.getKind() + " " + (namespace.isEmpty() ? "" : namespace + "/") + entry.getName();
    }
    return entry.getKey().isEmpty()
        ? "every " + entry.getKind() + (namespace.isEmpty() ? "" : " of " + namespace)
        : Undecoded.name(entry.getKey());
  }

  /** A line break in a name would end the comment, and the rest would be applied. */
  private static String comment(String text) {
    return "# " + ControlCharacters.replace(text, _ -> "?") + "\n";
  }
}
