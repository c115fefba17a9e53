package dev.rowan.base.kubernetes;

import com.google.gson.JsonArray;
import com.google.gson.JsonElement;
import com.google.gson.JsonObject;
import com.google.protobuf.ByteString;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Manifests that restore objects through {@code kubectl apply}. They omit the fields that
 * Kubernetes assigns, and the objects that an included controller recreates. Not thread-safe.
 */
public final class Manifests {
  private static final Comparator<KubernetesObject> ORDER =
      Comparator.comparingInt(ManifestOrder::rank)
          .thenComparing(KubernetesObject::apiVersion)
          .thenComparing(KubernetesObject::kind)
          .thenComparing(KubernetesObject::namespace)
          .thenComparing(KubernetesObject::name);

  /** Bytes of heap that a name in a set takes, without its characters. */
  private static final int NAME_BYTES = 80;

  private static final String CANNOT_DECODE = "Rowan can't decode it";

  private final boolean showSecrets;
  private final List<KubernetesObject> objects = new ArrayList<>();

  /** Uids of objects that exist already. */
  private final Set<String> existing = new HashSet<>();

  /** The same objects by {@link #place}. A recreated object has a new uid. */
  private final Set<String> existingPlaces = new HashSet<>();

  /** Uids of the existing objects, and of the objects that the manifests restore. */
  private final Set<String> present = new HashSet<>();

  /**
   * Names of the PersistentVolumes that the manifests restore. A claim loses its reference to any
   * other volume, because such a volume is gone or still bound to the deleted claim.
   */
  private final Set<String> volumes = new HashSet<>();

  /** Services that select pods, as namespace/name: a controller maintains their Endpoints. */
  private final Set<String> services = new HashSet<>();

  private long bytes;

  /** How many objects were encrypted, by the provider. */
  private final Map<String, Integer> encrypted = new TreeMap<>();

  private int inCbor;

  /** Keys whose values look like objects, but have no kind that Rowan could read. */
  private final Set<String> unreadable = new TreeSet<>();

  /**
   * @param showSecrets whether Secrets have their values. kube-apiserver rejects a Secret without
   *     its values.
   */
  public Manifests(boolean showSecrets) {
    this.showSecrets = showSecrets;
  }

  /** Adds an object to bring back. */
  public void add(KubernetesObject object) {
    String provider = object.encryption();
    if (provider != null) {
      if (encrypted.merge(provider, 1, Integer::sum) == 1) {
        bytes += NAME_BYTES + provider.length();
      }
    } else {
      expect(object);
      JsonObject tree = object.tree();
      if (tree == null || !GeneratedObjects.contains(object, tree)) {
        objects.add(object);
        bytes += object.bytes();
      }
    }
  }

  /**
   * Registers an object to bring back, but doesn't hold it. Once all other objects are known, the
   * caller adds it unless it {@link #isControlled}.
   */
  public void expect(KubernetesObject object) {
    markPresent(object);
    JsonObject volume = object.is("", "PersistentVolume") ? object.tree() : null;
    if (volume != null && !GeneratedObjects.contains(object, volume)) {
      addCounted(volumes, object.name());
    }
  }

  /**
   * Skips a value that isn't a {@link KubernetesObject}. A comment mentions the value if it looks
   * like an object.
   */
  public void skip(ByteString key, ByteString value) {
    if (value.startsWith(Lookalikes.CBOR)) {
      inCbor++;
    } else if (Lookalikes.mayBeObject(value) || Lookalikes.mayBeSecret(key, value)) {
      addCounted(unreadable, Undecoded.name(key));
    }
  }

  /** Bytes of the objects and names in memory. */
  public long bytes() {
    return bytes;
  }

  /**
   * Registers an object that exists in the target cluster. Owner references to it stay. All other
   * owner references are dropped, because a recreated object has a new uid.
   */
  public void addOwner(KubernetesObject object) {
    addCounted(existing, object.uid());
  }

  /**
   * Registers an existing object as {@link #addOwner} does, and omits the objects that it controls.
   */
  public void addExisting(KubernetesObject object) {
    addOwner(object);
    addCounted(existingPlaces, place(object.kind(), object.namespace(), object.name()));
    markPresent(object);
  }

  private void addCounted(Set<String> names, String name) {
    if (names.add(name)) {
      bytes += NAME_BYTES + name.length();
    }
  }

  private static String place(String kind, String namespace, String name) {
    return kind + "/" + namespace + "/" + name;
  }

  private void markPresent(KubernetesObject object) {
    addCounted(present, object.uid());
    if (object.is("", "Service")) {
      JsonObject tree = object.tree();
      if (tree != null && !Json.object(tree, "spec", "selector").isEmpty()) {
        addCounted(services, object.namespace() + "/" + object.name());
      }
    }
  }

  /**
   * The documents of a YAML stream, in the order to apply them. Each ends with a line break, and
   * the caller puts {@code ---} between them. The stream prints each document on demand.
   */
  public Stream<String> documents() {
    // A stream that sorts would print all documents before its iterator returns the first.
    objects.sort(ORDER);
    return Stream.concat(
        objects.stream().map(this::document).filter(Objects::nonNull), leftOut().stream());
  }

  private List<String> leftOut() {
    List<String> comments = new ArrayList<>();
    encrypted.forEach((provider, count) ->
        comments.add(
            "# Left out: %d objects that kube-apiserver has encrypted with %s.\n"
                .formatted(count, provider)));
    if (inCbor > 0) {
      comments.add("# Left out: %d objects in CBOR, which Rowan can't decode.\n".formatted(inCbor));
    }
    unreadable.forEach(key -> comments.add(leftOut(CANNOT_DECODE, key)));
    return comments;
  }

  private @Nullable String document(KubernetesObject object) {
    if (isControlled(object) || hasController(object)) {
      return null;
    }
    try {
      return document(object, object.decode());
    } catch (IOException e) {
      return leftOut(CANNOT_DECODE, object.title());
    } catch (LimitException e) {
      return leftOut(String.valueOf(e.getMessage()), object.title());
    }
  }

  private String document(KubernetesObject object, JsonObject tree) {
    dropMissingOwners(Json.object(tree, "metadata"));
    if (object.is("", "PersistentVolumeClaim")
        && !volumes.contains(Json.text(Json.object(tree, "spec"), "volumeName"))) {
      Json.object(tree, "spec").remove("volumeName");
    }
    boolean hidden = !showSecrets && object.isSecret();
    if (hidden) {
      SecretValues.hideCopies(tree); // first, because the next step removes the token
    }
    ServerFields.remove(object, tree);
    ServedVersion.replace(tree);
    String comments = hidden ? hideValues(tree) : "";
    return comments + YamlPrinter.print(tree);
  }

  /** Returns comments that say what the manifest of the Secret lacks. */
  private static String hideValues(JsonObject secret) {
    String comments = "";
    if (SecretValues.hide(secret)) {
      comments += "# The values are hidden. kube-apiserver refuses this Secret without them.\n";
    }
    if (SecretValues.removeCopies(secret)) {
      comments += "# Left out: annotations of this Secret that may hold its values.\n";
    }
    return comments;
  }

  /** A line break in a name would end the comment, and the rest would be applied. */
  private static String leftOut(String reason, String name) {
    String line = ControlCharacters.replace(name, _ -> "?");
    return "# Left out, because " + reason + ": " + line + "\n";
  }

  /** Whether a controller recreates the object. False for kinds that hold their own data. */
  public static boolean isRecreatedByController(KubernetesObject object) {
    return !object.controller().uid().isEmpty()
        && !object.is("", "Secret")
        && !object.is("", "ConfigMap")
        && !object.is("", "PersistentVolumeClaim");
  }

  /** Whether the controller that recreates the object exists, or is among the manifests. */
  public boolean isControlled(KubernetesObject object) {
    Metadata.Controller controller = object.controller();
    return isRecreatedByController(object)
        && (present.contains(controller.uid()) || existsAgain(controller, object.namespace()));
  }

  /** A controller is in the namespace of its objects, or in none. */
  private boolean existsAgain(Metadata.Controller controller, String namespace) {
    return Stream.of(namespace, "")
        .map(each -> place(controller.kind(), each, controller.name()))
        .anyMatch(existingPlaces::contains);
  }

  private boolean hasController(KubernetesObject object) {
    return object.is("", "Endpoints")
        && services.contains(object.namespace() + "/" + object.name());
  }

  private void dropMissingOwners(JsonObject metadata) {
    if (metadata.get("ownerReferences") instanceof JsonArray owners) {
      JsonArray kept = new JsonArray();
      for (JsonElement owner : owners) {
        if (owner instanceof JsonObject reference
            && existing.contains(Json.text(reference, "uid"))) {
          kept.add(owner);
        }
      }
      if (kept.isEmpty()) {
        metadata.remove("ownerReferences");
      } else {
        metadata.add("ownerReferences", kept);
      }
    }
  }
}
