package dev.rowan.base.kubernetes;

import com.google.gson.JsonObject;
import com.google.protobuf.ByteString;
import dev.rowan.proto.rowanpb.ManifestEntry;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Iterator;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Manifests that restore objects through {@code kubectl apply}. They omit the fields that
 * Kubernetes assigns, and the objects that its own controllers recreate. Each omission has an entry
 * with the reason. Not thread-safe.
 */
public final class Manifests {
  /**
   * Custom resources come in the order of their creation: admission accepted them in that order.
   */
  private static final Comparator<Document> ORDER =
      Comparator.comparingInt(Document::rank)
          .thenComparingLong(Document::created)
          .thenComparing(document -> document.object.apiVersion())
          .thenComparing(document -> document.object.kind())
          .thenComparing(document -> document.object.namespace())
          .thenComparing(document -> document.object.name());

  /** Bytes of heap that a name in a set takes, without its characters. */
  private static final int NAME_BYTES = 80;

  private final Owners owners = new Owners();
  private final Volumes volumes = new Volumes();
  private final ManifestPrinter printer;
  private final List<Document> documents = new ArrayList<>();
  private final Set<Manifest> omitted = new LinkedHashSet<>();

  /** Existing objects whose controllers will recreate the missing ones. */
  private final Owners controllers = new Owners();

  /** Uids of the objects that the manifests restore. */
  private final Set<String> expected = new HashSet<>();

  /** Services that select pods, as namespace/name: a controller maintains their Endpoints. */
  private final Set<String> services = new HashSet<>();

  /** The workloads of the manifests that hold a rollout, by their uids. */
  private final Map<String, HeldRollout> held = new HashMap<>();

  private long bytes;

  /** A document that is printed on demand. */
  private record Document(
      KubernetesObject object, int rank, long created, Supplier<Manifest> print) {}

  /**
   * @param showSecrets whether Secrets have their values. kube-apiserver rejects a Secret without
   *     its values.
   */
  public Manifests(boolean showSecrets) {
    this.printer = new ManifestPrinter(showSecrets, owners, volumes);
  }

  /**
   * Adds an object to bring back.
   *
   * @param created the revision of its creation
   */
  public void add(KubernetesObject object, long created) {
    String provider = object.encryption();
    if (provider != null) {
      leaveOut(object, Omission.unreadable("it is encrypted with " + provider));
      return;
    }
    expect(object);
    JsonObject tree = object.group().equals("apps") ? object.tree() : null;
    HeldRollout rollout = tree == null ? null : HeldRollout.of(object, tree);
    if (rollout != null && !object.uid().isEmpty()) {
      held.put(object.uid(), rollout);
    }
    Omission why = omission(object);
    if (why != null) {
      leaveOut(object, why);
    } else if (Gates.isGate(object)) {
      hold(object, ManifestOrder.rank(object), 0, () -> printer.opened(object));
      hold(object, ManifestOrder.closedRank(object), 0, () -> printer.created(object));
    } else {
      hold(
          object,
          ManifestOrder.rank(object),
          object.isBuiltIn() ? 0 : created,
          () -> print(object));
    }
  }

  private static @Nullable Omission omission(KubernetesObject object) {
    JsonObject tree = object.tree();
    return tree == null ? null : GeneratedObjects.omission(object, tree);
  }

  private void hold(KubernetesObject object, int rank, long created, Supplier<Manifest> print) {
    documents.add(new Document(object, rank, created, print));
    bytes += object.bytes();
  }

  private Manifest print(KubernetesObject object) {
    HeldRollout rollout = rolloutOf(object);
    if (rollout != null && rollout.needs(object)) {
      return printer.held(object);
    }
    if (rollout != null || isControlled(object)) {
      return Manifest.without(
          Manifest.entry(object), Omission.controlledBy(object.controller().kind()));
    }
    return object.is("", "Endpoints") && services.contains(object.namespace() + "/" + object.name())
        ? Manifest.without(Manifest.entry(object), Omission.RECREATED)
        : printer.created(object);
  }

  /** Names an object whose successor has other content. The manifests never overwrite one. */
  public void compare(KubernetesObject now, KubernetesObject former) {
    if (!Objects.equals(content(now), content(former))) {
      leaveOut(former, Omission.REPLACED);
    }
  }

  /** The fields that a manifest would set, apart from references to other objects. */
  private static @Nullable JsonObject content(KubernetesObject object) {
    JsonObject tree = object.tree();
    if (tree != null) {
      new ServerFields(object, tree, object.managers(), _ -> {}).remove();
      tree.keySet().removeAll(Set.of("apiVersion", "status"));
      Json.object(tree, "metadata").keySet().retainAll(Set.of("labels", "annotations"));
      Json.object(tree, "spec").remove("volumeName");
    }
    return tree;
  }

  /** Adds an object that is back, if it lacks owners that it had. */
  public void addForOwners(KubernetesObject now, KubernetesObject former) {
    if (lacksOwners(now, former)) {
      hold(now, ManifestOrder.rank(now), 0, () -> printer.owned(now, former));
      bytes += former.bytes();
    }
  }

  /**
   * Adds an object that is back for {@code kubectl replace}, if it lacks owners or field managers.
   *
   * @param revision of its last change
   */
  public void addForOwnership(KubernetesObject now, long revision, KubernetesObject former) {
    if (lacksOwners(now, former) || now.managers().displaces(former.managers())) {
      hold(now, ManifestOrder.rank(now), 0, () -> printer.replaced(now, revision, former));
      bytes += former.bytes();
    }
  }

  private static boolean lacksOwners(KubernetesObject now, KubernetesObject former) {
    JsonObject formerTree = now.isTerminating() ? null : former.tree();
    JsonObject tree = formerTree == null ? null : now.tree();
    return formerTree != null && tree != null && !Owners.lacking(tree, formerTree).isEmpty();
  }

  /**
   * Registers an object to bring back, but doesn't hold it. Once all other objects are known, the
   * caller adds it. It needs no value then if it {@link #isControlled}.
   */
  public void expect(KubernetesObject object) {
    bytes += expected.add(object.uid()) ? NAME_BYTES + object.uid().length() : 0;
    addService(object);
    if (object.is("", "PersistentVolume")) {
      volumes.addRestored(object);
    }
  }

  /** Names an object that the manifests lack. Events are too many, so they share one entry. */
  public void leaveOut(KubernetesObject object, Omission why) {
    ManifestEntry.Builder entry = Manifest.entry(object);
    omit(
        why.equals(Omission.RECORD) && object.kind().equals("Event")
            ? entry.clearKey().clearName()
            : entry,
        why);
  }

  /** Names keys that the manifests lack, by their key or prefix. */
  public void leaveOut(ByteString key, Omission why) {
    omit(ManifestEntry.newBuilder().setKey(key), why);
  }

  /** Names an object that {@link #isControlled}. */
  public void leaveToController(KubernetesObject object) {
    leaveOut(object, Omission.controlledBy(object.controller().kind()));
  }

  private void omit(ManifestEntry.Builder entry, Omission why) {
    Manifest manifest = Manifest.without(entry, why);
    if (omitted.add(manifest)) {
      bytes +=
          3 * NAME_BYTES
              + entry.getKey().size()
              + entry.getName().length()
              + manifest.yaml().length();
    }
  }

  /** Skips a value that isn't a {@link KubernetesObject}. Names it if it looks like an object. */
  public void skip(ByteString key, ByteString value) {
    if (value.startsWith(Lookalikes.CBOR)) {
      leaveOut(key, Omission.CBOR);
    } else if (Lookalikes.mayBeObject(value) || Lookalikes.mayBeSecret(key, value)) {
      leaveOut(key, Omission.UNDECODED);
    }
  }

  /** Bytes of the objects and names in memory. */
  public long bytes() {
    return bytes;
  }

  /** Registers an object that exists in the target cluster. Manifests may refer to it. */
  public void addOwner(KubernetesObject object) {
    owners.add(object);
    bytes += 4 * NAME_BYTES + object.name().length();
    if (object.is("", "PersistentVolume")) {
      volumes.addExisting(object);
    }
  }

  /**
   * Registers an existing object as {@link #addOwner} does, and omits the objects that it controls.
   */
  public void addExisting(KubernetesObject object) {
    addOwner(object);
    controllers.add(object);
    addService(object);
  }

  private void addService(KubernetesObject object) {
    JsonObject tree = object.is("", "Service") ? object.tree() : null;
    if (tree != null && !Json.object(tree, "spec", "selector").isEmpty()) {
      bytes += services.add(object.namespace() + "/" + object.name()) ? 2 * NAME_BYTES : 0;
    }
  }

  /** The manifests in the order to apply them, then the omissions. Prints each one on demand. */
  public Iterator<Manifest> iterator() {
    // A stream that sorts would print all documents before its iterator returns the first.
    documents.sort(ORDER);
    return Stream.concat(documents.stream().map(each -> each.print.get()), omitted.stream())
        .iterator();
  }

  /** Whether one of Kubernetes' own controllers would recreate the object. */
  public static boolean isRecreatedByController(KubernetesObject object) {
    return GeneratedObjects.hasOwnController(object);
  }

  /** Whether Kubernetes creates and deletes such objects by itself, all the time. */
  public static boolean isRoutine(KubernetesObject object) {
    if (isRecreatedByController(object)) {
      return true;
    }
    Omission why = omission(object);
    return why != null && why.fate() == ManifestEntry.Fate.GENERATED;
  }

  private @Nullable HeldRollout rolloutOf(KubernetesObject dependent) {
    return isRecreatedByController(dependent) ? held.get(dependent.controller().uid()) : null;
  }

  /** Whether the controller that recreates the object exists, or is among the manifests. */
  public boolean isControlled(KubernetesObject object) {
    Metadata.Owner controller = object.controller();
    return isRecreatedByController(object)
        && rolloutOf(object) == null
        && (expected.contains(controller.uid())
            || controllers.uidNow(controller, object.namespace()) != null);
  }
}
