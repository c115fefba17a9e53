package dev.rowan.features.history.kubernetes;

import com.google.gson.JsonObject;
import com.google.protobuf.ByteString;
import dev.rowan.base.kubernetes.Json;
import dev.rowan.base.kubernetes.KubernetesObject;
import dev.rowan.base.kubernetes.Metadata;
import dev.rowan.base.kubernetes.UndecodableValues;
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
 * Builds manifests that restore objects through {@code kubectl apply}. The manifests omit the
 * fields that Kubernetes assigns, and the objects that its built-in controllers recreate. Each
 * omitted object has an entry that states the reason. Not thread-safe.
 */
public final class Manifests {
  /**
   * The order of the documents. Custom resources are sorted by creation revision, because admission
   * control originally accepted them in that order.
   */
  private static final Comparator<Document> ORDER =
      Comparator.comparingInt(Document::rank)
          .thenComparingLong(Document::created)
          .thenComparing(document -> document.object.apiVersion())
          .thenComparing(document -> document.object.kind())
          .thenComparing(document -> document.object.namespace())
          .thenComparing(document -> document.object.name());

  /** The memory overhead of each entry in a set of names, in bytes. */
  private static final int NAME_BYTES = 80;

  private final Owners owners = new Owners();
  private final Volumes volumes = new Volumes();
  private final ManifestPrinter printer;
  private final List<Document> documents = new ArrayList<>();
  private final Set<Manifest> omitted = new LinkedHashSet<>();

  /**
   * The objects that exist in the target cluster, and whose controllers will therefore recreate
   * their missing dependents.
   */
  private final Owners controllers = new Owners();

  /** The UIDs of the objects that the manifests restore. */
  private final Set<String> expected = new HashSet<>();

  /**
   * The Services that have a pod selector, as namespace/name. A controller maintains their
   * Endpoints.
   */
  private final Set<String> services = new HashSet<>();

  /** The restored workloads that have a rollout on hold, keyed by UID. */
  private final Map<String, HeldRollout> heldRollouts = new HashMap<>();

  private long bytes;

  /** A document that is printed on demand. */
  private record Document(
      KubernetesObject object, int rank, long created, Supplier<Manifest> print) {}

  /**
   * Creates an empty set of manifests.
   *
   * @param showSecrets whether to include the values of Secrets. kube-apiserver rejects a Secret
   *     whose values are hidden.
   */
  public Manifests(boolean showSecrets) {
    this.printer = new ManifestPrinter(showSecrets, owners, volumes);
  }

  /**
   * Adds an object to restore.
   *
   * @param created the revision at which the object was created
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
      heldRollouts.put(object.uid(), rollout);
    }
    Omission why = omission(object);
    if (why != null) {
      leaveOut(object, why);
    } else if (GatingObjects.isGate(object)) {
      addDocument(object, ManifestOrder.rank(object), 0, () -> printer.withoutRestrictions(object));
      addDocument(object, ManifestOrder.restrictedRank(object), 0, () -> printer.created(object));
    } else {
      addDocument(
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

  private void addDocument(
      KubernetesObject object, int rank, long created, Supplier<Manifest> print) {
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

  /**
   * Reports a deleted object as omitted if it has since been recreated with different content. The
   * manifests never overwrite the recreated object.
   */
  public void compare(KubernetesObject now, KubernetesObject former) {
    if (!Objects.equals(content(now), content(former))) {
      leaveOut(former, Omission.REPLACED);
    }
  }

  /** Returns the fields that a manifest would set, excluding references to other objects. */
  private static @Nullable JsonObject content(KubernetesObject object) {
    JsonObject tree = object.tree();
    if (tree != null) {
      new ServerFields(object, tree, ManagedFields.of(object), _ -> {}).remove();
      tree.keySet().removeAll(Set.of("apiVersion", "status"));
      Json.object(tree, "metadata").keySet().retainAll(Set.of("labels", "annotations"));
      Json.object(tree, "spec").remove("volumeName");
    }
    return tree;
  }

  /**
   * Adds a manifest that restores the owner references of a recreated object, if any are missing.
   */
  public void addForOwners(KubernetesObject now, KubernetesObject former) {
    if (lacksOwners(now, former)) {
      addDocument(now, ManifestOrder.rank(now), 0, () -> printer.withOwnersRestored(now, former));
      bytes += former.bytes();
    }
  }

  /**
   * Adds a manifest for {@code kubectl replace} that restores the owner references and field
   * managers of a recreated object, if any are missing.
   *
   * @param revision the revision of the object's last change
   */
  public void addForOwnership(KubernetesObject now, long revision, KubernetesObject former) {
    if (lacksOwners(now, former) || ManagedFields.of(now).displaces(ManagedFields.of(former))) {
      addDocument(now, ManifestOrder.rank(now), 0, () -> printer.replaced(now, revision, former));
      bytes += former.bytes();
    }
  }

  private static boolean lacksOwners(KubernetesObject now, KubernetesObject former) {
    JsonObject formerTree = now.isTerminating() ? null : former.tree();
    JsonObject tree = formerTree == null ? null : now.tree();
    return formerTree != null
        && tree != null
        && !Owners.missingReferences(tree, formerTree).isEmpty();
  }

  /**
   * Records that an object will be restored, without keeping the object in memory. The caller adds
   * the object later, once all other objects are known. If {@link #isControlled} returns true at
   * that point, the object's value isn't needed.
   */
  public void expect(KubernetesObject object) {
    bytes += expected.add(object.uid()) ? NAME_BYTES + object.uid().length() : 0;
    addService(object);
    if (object.is("", "PersistentVolume")) {
      volumes.addRestored(object);
    }
  }

  /**
   * Reports an object as omitted from the manifests. Events share a single entry because there are
   * so many of them.
   */
  public void leaveOut(KubernetesObject object, Omission why) {
    ManifestEntry.Builder entry = Manifest.entry(object);
    omit(
        why.equals(Omission.RECORD) && object.kind().equals("Event")
            ? entry.clearKey().clearName()
            : entry,
        why);
  }

  /** Reports a key, or all keys with a prefix, as omitted from the manifests. */
  public void leaveOut(ByteString key, Omission why) {
    omit(ManifestEntry.newBuilder().setKey(key), why);
  }

  /**
   * Reports an object as omitted because its controller recreates it (see {@link #isControlled}).
   */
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

  /**
   * Skips a value that isn't a {@link KubernetesObject}, and reports it as omitted if it looks like
   * an object.
   */
  public void skip(ByteString key, ByteString value) {
    if (value.startsWith(UndecodableValues.CBOR)) {
      leaveOut(key, Omission.CBOR);
    } else if (UndecodableValues.mayBeObject(value) || UndecodableValues.mayBeSecret(key, value)) {
      leaveOut(key, Omission.UNDECODED);
    }
  }

  /** Returns the size in bytes of the objects and names that are kept in memory. */
  public long bytes() {
    return bytes;
  }

  /**
   * Registers an object that exists in the target cluster, so that the manifests can refer to it.
   */
  public void addOwner(KubernetesObject object) {
    owners.add(object);
    bytes += 4 * NAME_BYTES + object.name().length();
    if (object.is("", "PersistentVolume")) {
      volumes.addExisting(object);
    }
  }

  /**
   * Registers an existing object like {@link #addOwner}. In addition, the manifests omit all
   * dependents that have this object as their controller.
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

  /**
   * Returns the manifests in the order in which to apply them, followed by the omissions. Each
   * manifest is printed on demand.
   */
  public Iterator<Manifest> iterator() {
    // The list is sorted up front, because a sorted stream would print all documents before its
    // iterator returned the first one.
    documents.sort(ORDER);
    return Stream.concat(documents.stream().map(each -> each.print.get()), omitted.stream())
        .iterator();
  }

  /** Returns whether a built-in Kubernetes controller would recreate the object. */
  public static boolean isRecreatedByController(KubernetesObject object) {
    return GeneratedObjects.hasBuiltInController(object);
  }

  /**
   * Returns whether Kubernetes routinely creates and deletes objects like this one without user
   * involvement.
   */
  public static boolean isRoutine(KubernetesObject object) {
    if (isRecreatedByController(object)) {
      return true;
    }
    Omission why = omission(object);
    return why != null && why.fate() == ManifestEntry.Fate.GENERATED;
  }

  private @Nullable HeldRollout rolloutOf(KubernetesObject dependent) {
    return isRecreatedByController(dependent)
        ? heldRollouts.get(dependent.controller().uid())
        : null;
  }

  /**
   * Returns whether a controller will recreate the object. That controller must either exist or be
   * restored by the manifests.
   */
  public boolean isControlled(KubernetesObject object) {
    Metadata.Owner controller = object.controller();
    return isRecreatedByController(object)
        && rolloutOf(object) == null
        && (expected.contains(controller.uid())
            || controllers.currentUid(controller, object.namespace()) != null);
  }
}
