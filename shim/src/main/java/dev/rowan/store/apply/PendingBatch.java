package dev.rowan.store.apply;

import com.google.common.collect.Lists;
import com.google.protobuf.ByteString;
import dev.rowan.base.memory.Account;
import dev.rowan.base.memory.HeapCost;
import dev.rowan.base.memory.MemoryPool;
import dev.rowan.base.memory.NoMemory;
import dev.rowan.base.memory.Reservation;
import dev.rowan.dialects.Batch;
import dev.rowan.dialects.Head;
import dev.rowan.dialects.LogException;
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
 * The changes made by the commands applied so far, on top of the published state. They are visible
 * to later commands in the batch, but not to any other reader until the batch is committed.
 *
 * <p>Each command that changes keys runs between {@link #begin} and {@link #end}. All its changes
 * share one revision and are numbered by sub-revision. Runs on the sequencer's thread.
 */
public final class PendingBatch implements ReadView, FairQuota.Batch, AutoCloseable {
  private final KeyIndex index;
  private final MetaState metaState;
  private final Lessor leases;
  private final AuthStore auth;
  private final ValueCache values;
  private final MemoryPool pool;
  private final Reservation memory;
  private final Head head;
  private final List<Change> changes = new ArrayList<>();
  private final Map<MetaKey, MetaRow> meta = new LinkedHashMap<>();
  private final Set<Long> renewed = new LinkedHashSet<>();
  private long revision;
  private long compactRevision;

  /** The price of the changes so far. */
  private long changeBytes;

  /** The heap for the rows that have been read for responses. */
  private long readBytes;

  /** The part of {@link #heapBytes} that earlier commands use. */
  private long earlierBytes;

  /** The reader for the current command's response, or null if it hasn't needed one. */
  private @Nullable ResponseRows rows;

  private int sub;

  private record MetaKey(String bucket, ByteString id) {}

  PendingBatch(KeyIndex index, MetaState metaState, ValueCache values, Head head) {
    this.index = index;
    this.metaState = metaState;
    this.leases = metaState.leases();
    this.auth = metaState.auth();
    this.values = values;
    this.pool = values.memory();
    this.memory = pool.reservation(Account.BATCHES);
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

  /** Returns the position that the log will have once this batch is appended. */
  long position() {
    return head.position() + 1;
  }

  /** Returns the latest revision, which is that of the last command that changed a key. */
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

  /** Returns the heap for the rows that have been written, read and deleted so far. */
  public long heapBytes() {
    return changeBytes + readBytes;
  }

  public boolean isEmpty() {
    return changes.isEmpty()
        && meta.isEmpty()
        && renewed.isEmpty()
        && compactRevision == head.compactRevision();
  }

  /** Starts recording the changes of the next command. */
  void begin() {
    sub = 0;
    rows = null;
    earlierBytes = heapBytes();
  }

  /** Returns whether the current command has changed a key. */
  boolean changed() {
    return sub > 0;
  }

  /** Returns the revision for the current command's changes. */
  long nextRevision() {
    return revision + 1;
  }

  /**
   * Finishes the current command and returns the latest revision, which is the command's own
   * revision if it changed a key.
   */
  long end() {
    if (sub > 0) {
      revision++;
      sub = 0;
    }
    earlierBytes = heapBytes();
    return revision;
  }

  /** Returns the key's entry, including pending changes, or null if the key doesn't exist. */
  @Override
  public @Nullable KeyEntry live(byte[] key) {
    KeyEntry entry = index.get(key);
    return entry == null || entry.deleted() ? null : entry;
  }

  /**
   * Returns a view of the index that includes the pending changes. It is valid until the next
   * change.
   */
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
    leases.attach(leaseId, entry.key());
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

  /** Returns whether the index and the leases have reached their limit. */
  boolean isIndexFull() {
    return StoreState.indexBytes(view(), leases.size()) >= pool.indexBytesMax();
  }

  /**
   * Reserves the memory for deleting keys.
   *
   * @throws NoMemory if it isn't free. The batch must then be rolled back
   */
  void reserveDeletion(long keys, long keyBytes) {
    if (!tryReserveDeletion(keys, keyBytes)) {
      long bytes = HeapCost.ofRevision(keys, keyBytes, 0);
      long bytesMax = pool.max(Account.BATCHES) - (heapBytes() - earlierBytes);
      throw bytes > bytesMax ? NoMemory.forDeletion(keys, bytes, bytesMax) : NoMemory.forNow(bytes);
    }
  }

  boolean tryReserveDeletion(long keys, long keyBytes) {
    return tryReserve(HeapCost.ofRevision(keys, keyBytes, 0));
  }

  /** Returns the most that the batch could still reserve now. */
  long freeBytes() {
    return memory.bytes() + pool.free(Account.BATCHES) - heapBytes();
  }

  /**
   * A command always gets the account's minimum, so that a small one never fails because of the
   * others in its batch. The size of a batch limits their sum.
   */
  private boolean tryReserve(long bytes) {
    long total = heapBytes() + bytes;
    return total - earlierBytes <= pool.min(Account.BATCHES) || memory.tryResize(total);
  }

  private ResponseRows rows() {
    if (rows == null) {
      long earlierReads = readBytes;
      rows = ResponseRows.ofWrites(values, bytes -> reserveReads(earlierReads + bytes));
    }
    return rows;
  }

  private void reserveReads(long total) {
    long more = total - readBytes;
    if (more > 0 && (more > pool.free(Account.NETWORK) || !tryReserve(more))) {
      throw NoMemory.forNow(total);
    }
    readBytes = total;
  }

  void delete(KeyEntry before, ByteString keyBytes) {
    long previousId = before.idAt(revision);
    leases.detach(before.leaseId(), keyBytes);
    long id = nextId();
    index.delete(before.key(), id);
    add(new Change(id, keyBytes, null, previousId));
  }

  private long nextId() {
    if (sub > RowId.SUB_MAX) {
      // The limit on changes per revision was checked in advance. Only a transaction that deletes
      // keys it has just put can get past that check.
      throw new IllegalStateException("more changes than a revision can hold");
    }
    return RowId.of(nextRevision(), sub++);
  }

  private void add(Change change) {
    changes.add(change);
    changeBytes += HeapCost.ofRevision(1, change.key().size(), change.value().size());
  }

  void compact(long to) {
    compactRevision = to;
  }

  void noteRenewal(long leaseId) {
    renewed.add(leaseId);
  }

  /**
   * Adds a meta row without interpreting its content. Does nothing if a command in this batch has
   * already set the same row.
   */
  public void addMeta(MetaRow row) {
    meta.putIfAbsent(new MetaKey(row.bucket(), row.id()), row);
  }

  /** Sets a meta row, or removes it if the blob is null. */
  @Override
  public void setMeta(String bucket, ByteString id, @Nullable ByteString blob) {
    meta.put(new MetaKey(bucket, id), new MetaRow(bucket, id, blob));
  }

  /**
   * Returns the rows, including pending rows. Values that aren't cached are read from the log.
   *
   * @throws LogException.Conflict if a row is missing, which happens only if another instance has
   *     compacted the store
   * @throws NoMemory if the rows don't fit into memory. The batch must then be rolled back
   */
  @Override
  public @Nullable KeyValue[] values(RowRefs refs) throws LogException {
    @Nullable KeyValue[] found = new KeyValue[refs.count()];
    for (int i = 0; i < found.length; i++) {
      if (RowId.revision(refs.id(i)) > head.revision()) {
        found[i] = pendingRow(refs.id(i));
      }
    }
    rows().read(refs, found);
    for (@Nullable KeyValue kv : found) {
      if (kv == null) {
        throw new LogException.Conflict(
            "a row that is still readable was pruned by another instance");
      }
    }
    return found;
  }

  @Override
  public long bytesLeft() {
    return rows().bytesLeft();
  }

  @Override
  public ByteString value(KeyEntry entry) throws LogException {
    return Objects.requireNonNull(values(RowRefs.latest(List.of(entry)))[0]).getValue();
  }

  /**
   * Returns the pending row with the given id, using a binary search because the ids are in
   * ascending order.
   */
  private KeyValue pendingRow(long id) {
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
   * Builds the batch to append to the log. Its rows are a view of the changes, to save memory.
   *
   * @param timeMillis the timestamp, as defined by {@link Batch}
   */
  public Batch batch(long token, long timeMillis) {
    // Puts can't be refused here, but their queue and the size of a batch have limited them.
    memory.resize(heapBytes());
    LeaseRows.renewals(position(), renewed).forEach(this::addMeta);
    return new Batch(
        token,
        head.position(),
        head.token(),
        revision,
        compactRevision,
        Lists.transform(changes, Change::row),
        List.copyOf(meta.values()),
        timeMillis);
  }

  /** Releases the batch's memory. */
  @Override
  public void close() {
    memory.close();
  }
}
