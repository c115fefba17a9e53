package dev.rowan.features.history;

import com.google.protobuf.ByteString;
import com.google.protobuf.UnsafeByteOperations;
import dev.rowan.base.etcd.EtcdError;
import dev.rowan.base.etcd.KeyRange;
import dev.rowan.base.kubernetes.KubernetesObject;
import dev.rowan.base.memory.Reservation;
import dev.rowan.dialects.BareRow;
import dev.rowan.dialects.LogException;
import dev.rowan.dialects.LogRow;
import dev.rowan.dialects.RowId;
import dev.rowan.features.history.kubernetes.Manifests;
import dev.rowan.features.history.kubernetes.Omission;
import dev.rowan.features.history.kubernetes.RelatedNames;
import dev.rowan.proto.rowanpb.HistoryManifestsRequest;
import dev.rowan.store.index.KeyEntry;
import dev.rowan.store.index.KeyIndexView;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.function.Consumer;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * Collects the Kubernetes objects for a manifests request, page by page. Manifests aren't written
 * in key order, so the values stay in memory until all manifests have been written. Used by one
 * thread at a time, which blocks on the database.
 *
 * <p>An object keeps an owner reference only if the owner exists. After the objects have been read,
 * their owners are therefore looked up by name among all live keys that the caller may read.
 *
 * <p>A request for missing objects omits those that an existing controller will recreate. Objects
 * that have already been recreated are compared with their former state, so that their references
 * to restored owners can be restored too.
 *
 * <p>A namespace may have thousands of pods, so an object's value isn't kept in memory if the
 * object has a controller. If it turns out that no controller will recreate the object, its value
 * is read again at the end.
 */
public final class HistoryManifests {

  /** The maximum total size in bytes of the objects in one file. */
  private static final long BYTES_MAX = 64L << 20;

  /** The approximate size in bytes of an object without its value. */
  private static final long DEPENDENT_BYTES = 1 << 10;

  /** The per-entry overhead of a set of names, in bytes. */
  private static final long NAME_BYTES = 80;

  /** A sentinel that means "read each page at the latest revision". */
  private static final long NOW = Long.MAX_VALUE;

  private final HistoryStore store;
  private final RequestedKeys wanted;
  private final HistoryManifestsRequest request;
  private final Predicate<ByteString> readable;
  private final Reservation memory;
  private final Manifests manifests;

  /** Whether the request selects only objects that don't exist now. */
  private final boolean missingOnly;

  private final Set<ByteString> unwanted;
  private final Set<ByteString> seen = new HashSet<>();

  /**
   * The names of the Kubernetes owners and Services that the objects read so far are associated
   * with. These owners and Services don't necessarily exist.
   */
  private final Set<String> related = new HashSet<>();

  private final List<Dependent> dependents = new ArrayList<>();

  private @Nullable Step next = this::first;

  /** The memory used by {@link #dependents} and {@link #related}, in bytes. */
  private long trackedBytes;

  /** An object that may be recreated by its controller. Its value is omitted. */
  private record Dependent(HistoryPage.Found row, KubernetesObject object) {}

  /** Reads one page and returns the next step, or null after the last page. */
  private interface Step {
    @Nullable Step run() throws LogException;
  }

  /**
   * Creates a collector for one request.
   *
   * @param readable tests whether the caller may read a key outside the request's range
   * @param memory an empty reservation for the objects
   */
  HistoryManifests(
      HistoryStore store,
      HistoryManifestsRequest request,
      Predicate<ByteString> readable,
      Reservation memory) {
    this.store = store;
    this.request = request;
    this.wanted = HistoryStore.wanted(request.getKey(), request.getRangeEnd(), request.getFilter());
    this.readable = readable;
    this.memory = memory;
    this.manifests = new Manifests(request.getShowSecrets());
    this.missingOnly = request.getMissingOnly() || request.hasDeletedSince();
    this.unwanted = Set.copyOf(request.getWithoutKeysList());
  }

  /** Reads a page of objects. Returns whether there are more. */
  public boolean readPage() throws LogException {
    Step step = next;
    next = step == null ? null : step.run();
    return next != null;
  }

  /** Returns the manifests as a single file. Call this after all pages have been read. */
  public ManifestFile file() {
    return new ManifestFile(manifests.iterator(), store.decoding(), this::reserveMemory);
  }

  /** Releases the reserved memory. The documents must not be read afterwards. */
  public void close() {
    memory.close();
  }

  private Step first() throws LogException {
    if (request.getOwnership() && !missingOnly) {
      throw HistoryRejection.invalid("ownership needs missing_only or deleted_since");
    }
    long revision = store.revision(request.getAt());
    if (!request.hasDeletedSince()) {
      reportExcludedPrefixes(revision);
      return state(wanted, revision);
    }
    long since = store.since(request.getDeletedSince());
    reportExcludedPrefixes(since);
    return deletions(new DeletedObjects(store, wanted, since, revision), RowId.last(revision) + 1);
  }

  /**
   * Reports the prefixes that are excluded from the history, so that their objects aren't omitted
   * silently.
   */
  private void reportExcludedPrefixes(long since) throws LogException {
    for (ByteString prefix :
        request.getOwnership() ? List.<ByteString>of() : store.lostPrefixes(since)) {
      if (wanted.range().contains(prefix.toByteArray()) || request.getKey().startsWith(prefix)) {
        manifests.leaveOut(prefix, Omission.excluded(prefix));
      }
    }
  }

  private Step deletions(DeletedObjects deleted, long beforeId) {
    return () -> {
      long since = deleted.earliest();
      long before =
          store.deletions(wanted, since, beforeId, (page, now) -> add(page, now, deleted::choose));
      if (before > 0) {
        return deletions(deleted, before);
      }
      return deleted.earliest() < since ? deletions(deleted, RowId.last(since) + 1) : owners();
    };
  }

  private Step state(RequestedKeys keys, long revision) {
    return () -> {
      RequestedKeys left =
          store.page(
              keys,
              revision,
              (page, now) -> add(page, now, (row, _) -> new DeletedObjects.Choice(row, null)));
      return left == null ? owners() : state(left, revision);
    };
  }

  private @Nullable Step owners() {
    return related.isEmpty()
        ? orphans()
        : owners(new RequestedKeys(KeyRange.all(), this::mayBeRelated, ByteString.EMPTY));
  }

  private Step owners(RequestedKeys keys) {
    Consumer<KubernetesObject> target = missingOnly ? manifests::addExisting : manifests::addOwner;
    return () -> {
      RequestedKeys left = store.page(keys, NOW, (page, _) -> readObjects(page, target));
      return left == null ? orphans() : owners(left);
    };
  }

  /** Rereads the orphaned objects, whose controller doesn't exist and isn't being restored. */
  private @Nullable Step orphans() {
    List<HistoryPage.Found> rows = new ArrayList<>();
    for (Dependent each : dependents) {
      if (manifests.isControlled(each.object)) {
        manifests.leaveToController(each.object);
      } else {
        rows.add(each.row);
      }
    }
    trackedBytes -= DEPENDENT_BYTES * dependents.size();
    dependents.clear();
    reserveMemory(0);
    return orphans(rows);
  }

  private @Nullable Step orphans(List<HistoryPage.Found> rows) {
    if (rows.isEmpty()) {
      return null;
    }
    int page = Math.min(rows.size(), HistoryStore.ROWS_MAX);
    return () -> {
      try {
        int taken = readObjects(rows.subList(0, page), object -> manifests.add(object, 0));
        return orphans(rows.subList(taken, rows.size()));
      } catch (HistoryRows.RowDeletedException e) {
        throw EtcdError.COMPACTED.exception();
      }
    };
  }

  /**
   * Returns whether the key may belong to one of the owners or Services in {@link #related}.
   * Kubernetes keys end with the object's name.
   */
  private boolean mayBeRelated(byte[] key) {
    int name = key.length;
    while (name > 0 && key[name - 1] != '/') {
      name--;
    }
    ByteString whole = UnsafeByteOperations.unsafeWrap(key);
    return related.contains(whole.substring(name).toStringUtf8()) && readable.test(whole);
  }

  /** Chooses which row to read for each entry of a page, or returns null to skip the entry. */
  private interface Chooser {
    DeletedObjects.@Nullable Choice choose(HistoryPage.Found row, KeyIndexView now)
        throws LogException, HistoryRows.RowDeletedException;
  }

  /** Adds the objects of a page. If a key occurs twice, its first row is used. */
  private int add(List<HistoryPage.Found> page, KeyIndexView now, Chooser chooser)
      throws LogException, HistoryRows.RowDeletedException {
    TimeLimit time = TimeLimit.of(DecodeLock.PAGE_TIME_MAX);
    Map<ByteString, DeletedObjects.Choice> missing = new LinkedHashMap<>();
    Map<ByteString, Integer> offsets = new HashMap<>();
    int looked = 0;
    while (looked < page.size() && (looked == 0 || !time.over())) {
      HistoryPage.Found found = page.get(looked++);
      ByteString key = found.key();
      DeletedObjects.Choice choice =
          seen.contains(key) || missing.containsKey(key) ? null : chooser.choose(found, now);
      if (choice == null) {
        continue;
      }
      KeyEntry entry = missingOnly ? now.get(key.toByteArray()) : null;
      if (entry != null && !entry.deleted()) {
        addRecreated(choice, entry);
        seen.add(key);
      } else if (request.getOwnership()) {
        seen.add(key);
      } else {
        missing.put(key, choice);
        offsets.put(key, looked - 1);
      }
    }
    List<HistoryPage.Found> rows =
        missing.values().stream().map(DeletedObjects.Choice::row).toList();
    int taken =
        read(rows, row -> add(row, Objects.requireNonNull(missing.get(row.key())).omission()));
    rows.subList(0, taken).forEach(row -> seen.add(row.key()));
    return taken == rows.size()
        ? looked
        : Objects.requireNonNull(offsets.get(rows.get(taken).key()));
  }

  private void add(LogRow row, @Nullable Omission omission) {
    // Mark the key as seen immediately, because the whole page is read again if a later row turns
    // out to have been deleted. The key would otherwise be added twice.
    seen.add(row.key());
    KubernetesObject object = KubernetesObject.of(row.key(), row.value());
    if (object == null) {
      manifests.skip(row.key(), row.value());
    } else if (omission != null) {
      if (!Manifests.isRoutine(object)) {
        manifests.leaveOut(object, omission);
      }
    } else if (unwanted.contains(row.key())) {
      manifests.expect(object); // Register the object so that its pods are omitted too.
      manifests.leaveOut(object, Omission.ON_REQUEST);
    } else if (Manifests.isRecreatedByController(object)) {
      addRelated(object);
      manifests.expect(object);
      dependents.add(new Dependent(HistoryPage.Found.put(BareRow.of(row)), object.withoutValue()));
      trackedBytes += DEPENDENT_BYTES;
    } else {
      addRelated(object);
      manifests.add(object, row.createRevision());
    }
  }

  /** Compares a recreated object with its former state. */
  private void addRecreated(DeletedObjects.Choice choice, KeyEntry entry)
      throws LogException, HistoryRows.RowDeletedException {
    BareRow content = choice.row().content();
    if (content == null
        || content.createRevision() == entry.createRevision()
        || unwanted.contains(content.key())) {
      return;
    }
    List<@Nullable LogRow> rows =
        store.rows().readWithValuesOrNull(new long[] {content.id(), entry.id()});
    LogRow old = rows.getFirst();
    LogRow live = rows.getLast();
    if (old != null && live != null) {
      store.decoding().run(() -> addRecreated(old, live, choice.omission() == null));
      reserveMemory(0);
    }
  }

  private void addRecreated(LogRow old, LogRow live, boolean isWanted) {
    KubernetesObject former = KubernetesObject.of(old.key(), old.value());
    KubernetesObject now = KubernetesObject.of(live.key(), live.value());
    if (former == null || now == null || Manifests.isRoutine(former)) {
      return;
    }
    addRelated(former);
    if (request.getOwnership()) {
      manifests.addForOwnership(now, RowId.revision(live.id()), former);
    } else {
      manifests.addForOwners(now, former);
      if (isWanted) {
        manifests.compare(now, former);
      }
    }
  }

  private void addRelated(KubernetesObject object) {
    for (String name : RelatedNames.of(object)) {
      trackedBytes += related.add(name) ? NAME_BYTES + name.length() : 0;
    }
  }

  /** Reserves memory for the objects and their text, and releases any excess. */
  private void reserveMemory(long textBytes) {
    long allBytes = manifests.bytes() + trackedBytes;
    long bytesMax = Math.min(BYTES_MAX, store.manifestBytesMax());
    if (allBytes > bytesMax) {
      throw HistoryRejection.tooLarge(
          "these objects exceed "
              + (bytesMax >> 20)
              + " MiB: request fewer by specifying a prefix, a namespace or both");
    }
    if (!memory.tryResize(allBytes + textBytes)) {
      throw HistoryRejection.tooLarge(
          "there is currently not enough memory for more manifests: try again later, or "
              + "request fewer objects");
    }
  }

  private int readObjects(List<HistoryPage.Found> page, Consumer<KubernetesObject> target)
      throws LogException, HistoryRows.RowDeletedException {
    return read(
        page,
        row -> Optional.ofNullable(KubernetesObject.of(row.key(), row.value())).ifPresent(target));
  }

  /**
   * Passes rows to the target until the time limit is reached. Returns the number of rows
   * processed, which is at least one.
   */
  private int read(List<HistoryPage.Found> page, Consumer<LogRow> target)
      throws LogException, HistoryRows.RowDeletedException {
    TimeLimit time = TimeLimit.of(DecodeLock.PAGE_TIME_MAX);
    int taken = 0;
    while (taken < page.size()) {
      List<HistoryPage.Found> part = RowFormatter.fitting(page, taken);
      Iterator<LogRow> values =
          store.rows().readWithValues(HistoryPage.contentIds(part)).iterator();
      for (HistoryPage.Found found : part) {
        if (found.content() != null) {
          store.decoding().run(() -> target.accept(values.next()));
          reserveMemory(0);
        }
        taken++;
        if (time.over()) {
          return taken;
        }
      }
    }
    return taken;
  }
}
