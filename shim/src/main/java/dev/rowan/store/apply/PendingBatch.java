package dev.rowan.store.apply;

import com.google.protobuf.ByteString;
import dev.rowan.dialects.Batch;
import dev.rowan.dialects.Head;
import dev.rowan.dialects.LogException;
import dev.rowan.dialects.LogRow;
import dev.rowan.dialects.MetaRow;
import dev.rowan.dialects.RowId;
import dev.rowan.proto.mvccpb.KeyValue;
import dev.rowan.store.auth.AuthStore;
import dev.rowan.store.index.KeyEntry;
import dev.rowan.store.index.KeyIndex;
import dev.rowan.store.index.KeyIndexView;
import dev.rowan.store.lease.Lessor;
import dev.rowan.store.model.LeaseRows;
import dev.rowan.store.quota.FairQuota;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * The changes of the commands applied so far, on top of the published state. Later commands of the
 * batch see them. Nobody else does until the batch is committed.
 *
 * <p>Each command that changes keys runs between {@link #begin} and {@link #end}. All its changes
 * share one revision and are numbered by their subs. Runs on the sequencer's thread.
 */
public final class PendingBatch implements ReadView, FairQuota.Batch, AutoCloseable {
  private final KeyIndex index;
  private final MetaState metaState;
  private final Lessor leases;
  private final AuthStore auth;
  private final ResponseRows rows;
  private final Head head;
  private final List<Change> changes = new ArrayList<>();
  private final Map<MetaKey, MetaRow> meta = new LinkedHashMap<>();
  private final Set<Long> renewed = new LinkedHashSet<>();
  private long revision;
  private long compactRevision;
  private long bytes;
  private int sub;

  private record MetaKey(String bucket, ByteString id) {}

  public PendingBatch(KeyIndex index, MetaState metaState, ValueCache values, Head head) {
    this.index = index;
    this.metaState = metaState;
    this.leases = metaState.leases();
    this.auth = metaState.auth();
    this.rows = new ResponseRows(values, () -> {});
    this.head = head;
    this.revision = head.revision();
    this.compactRevision = head.compactRevision();
  }

  Lessor leases() {
    return leases;
  }

  MetaState metaState() {
    return metaState;
  }

  AuthStore auth() {
    return auth;
  }

  /** The log's position once this batch is appended. */
  long position() {
    return head.position() + 1;
  }

  /** Newest revision: that of the last command that changed a key. */
  @Override
  public long revision() {
    return revision;
  }

  @Override
  public long compactRevision() {
    return compactRevision;
  }

  public List<Change> changes() {
    return changes;
  }

  /** Approximate size of the rows that were written and read so far. */
  public long bytes() {
    return bytes + rows.bytes();
  }

  public boolean isEmpty() {
    return changes.isEmpty()
        && meta.isEmpty()
        && renewed.isEmpty()
        && compactRevision == head.compactRevision();
  }

  /** Starts the next command's changes. */
  void begin() {
    sub = 0;
  }

  /** Whether the current command has changed a key. */
  boolean changed() {
    return sub > 0;
  }

  /** The revision of the current command's changes. */
  long nextRevision() {
    return revision + 1;
  }

  /**
   * Ends the command's changes and returns the newest revision, which is its own if it changed a
   * key.
   */
  long end() {
    if (sub > 0) {
      revision++;
      sub = 0;
    }
    return revision;
  }

  /** The key with the pending changes; null if it doesn't exist. */
  @Override
  public @Nullable KeyEntry live(byte[] key) {
    KeyEntry entry = index.get(key);
    return entry == null || entry.deleted() ? null : entry;
  }

  /** The index with the pending changes. Valid until the next change. */
  @Override
  public KeyIndexView view() {
    return index.working();
  }

  void put(byte[] key, ByteString keyBytes, ByteString value, long leaseId) {
    KeyEntry before = index.get(key);
    long previousId = before == null ? 0 : before.idAt(revision);
    if (before != null && !before.deleted() && before.leaseId() != leaseId) {
      leases.detach(before.leaseId(), keyBytes);
    }
    long id = nextId();
    KeyEntry entry = index.put(key, id, leaseId, value.size());
    leases.attach(leaseId, keyBytes);
    KeyValue kv =
        KeyValue.newBuilder()
            .setKey(keyBytes)
            .setValue(value)
            .setCreateRevision(entry.createRevision())
            .setModRevision(nextRevision())
            .setVersion(entry.version())
            .setLease(leaseId)
            .build();
    boolean created = entry.createRevision() == nextRevision();
    add(new Change(id, kv, created ? 0 : previousId));
  }

  void delete(KeyEntry before, ByteString keyBytes) {
    long previousId = before.idAt(revision);
    leases.detach(before.leaseId(), keyBytes);
    long id = nextId();
    index.delete(before.key(), id);
    KeyValue kv = KeyValue.newBuilder().setKey(keyBytes).setModRevision(nextRevision()).build();
    add(new Change(id, kv, previousId));
  }

  private long nextId() {
    if (sub > RowId.SUB_MAX) {
      // The count was checked before. Only a transaction that deletes its own puts gets here.
      throw new IllegalStateException("more changes than a revision can hold");
    }
    return RowId.of(nextRevision(), sub++);
  }

  private void add(Change change) {
    changes.add(change);
    bytes += change.bytes();
  }

  void compact(long to) {
    compactRevision = to;
  }

  void noteRenewal(long leaseId) {
    renewed.add(leaseId);
  }

  /** Adds a meta row that no command interprets, unless a command has set it. */
  public void addMeta(MetaRow row) {
    meta.putIfAbsent(new MetaKey(row.bucket(), row.id()), row);
  }

  /** Sets or, with null, removes a piece of meta state. */
  @Override
  public void setMeta(String bucket, ByteString id, @Nullable ByteString blob) {
    meta.put(new MetaKey(bucket, id), new MetaRow(bucket, id, blob));
  }

  /**
   * The rows with these ids, including pending ones. Reads the log for values that aren't cached.
   *
   * @throws LogException.Conflict if a row is gone, which happens only if another instance
   *     compacted
   * @throws ResponseRows.NoMemory after which the batch must be rolled back
   */
  @Override
  public @Nullable KeyValue[] values(long[] ids) throws LogException {
    @Nullable KeyValue[] found = new KeyValue[ids.length];
    for (int i = 0; i < ids.length; i++) {
      if (RowId.revision(ids[i]) > head.revision()) {
        found[i] = own(ids[i]);
      }
    }
    rows.read(ids, found);
    for (@Nullable KeyValue kv : found) {
      if (kv == null) {
        throw new LogException.Conflict("a row that can be read was pruned by another instance");
      }
    }
    return found;
  }

  @Override
  public ByteString value(KeyEntry entry) throws LogException {
    return Objects.requireNonNull(values(new long[] {entry.id()})[0]).getValue();
  }

  /** The pending row with this id. Ids ascend. */
  private KeyValue own(long id) {
    int low = 0;
    int high = changes.size() - 1;
    while (low < high) {
      int middle = (low + high) >>> 1;
      if (changes.get(middle).id() < id) {
        low = middle + 1;
      } else {
        high = middle;
      }
    }
    return changes.get(low).kv();
  }

  /**
   * The batch for the log.
   *
   * @param timeMillis as {@link Batch} takes it
   */
  public Batch batch(long token, long timeMillis) {
    LeaseRows.renewals(position(), renewed).forEach(this::addMeta);
    List<LogRow> rows = new ArrayList<>(changes.size());
    for (Change change : changes) {
      rows.add(change.row());
    }
    return new Batch(
        token,
        head.position(),
        head.token(),
        revision,
        compactRevision,
        rows,
        List.copyOf(meta.values()),
        timeMillis);
  }

  /** Stops counting the memory of the rows that were read. */
  @Override
  public void close() {
    rows.close();
  }
}
