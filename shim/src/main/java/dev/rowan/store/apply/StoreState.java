package dev.rowan.store.apply;

import com.google.protobuf.ByteString;
import dev.rowan.base.etcd.KeyRange;
import dev.rowan.base.memory.Account;
import dev.rowan.dialects.CommitLog;
import dev.rowan.dialects.Head;
import dev.rowan.dialects.LogException;
import dev.rowan.dialects.MetaRow;
import dev.rowan.store.alarm.AlarmStore;
import dev.rowan.store.alarm.DowngradeJob;
import dev.rowan.store.auth.AuthStore;
import dev.rowan.store.host.Host;
import dev.rowan.store.index.IndexLoader;
import dev.rowan.store.index.KeyEntry;
import dev.rowan.store.index.KeyIndex;
import dev.rowan.store.index.KeyIndexView;
import dev.rowan.store.lease.Lessor;
import dev.rowan.store.model.Origin;
import dev.rowan.store.model.Term;
import dev.rowan.store.quota.Baseline;
import dev.rowan.telemetry.metrics.Registrar;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * The in-memory state that an instance builds from its log: the key index, recent values, leases
 * and other meta state, and the corresponding head. Only the sequencer's thread changes this state.
 * Any thread may read the head, the index's published view, and the committed state of each
 * component.
 */
public final class StoreState {
  /** The meta bucket that stores the backup's metadata. */
  public static final String BACKUP_BUCKET = "backup";

  private final KeyIndex index;
  private final ValueCache values;
  private final MetaState meta;
  private final @Nullable Origin origin;
  private final List<MetaRow> backupNotes;
  private volatile Head head;

  /** The number of times that the index has been replaced. */
  private final AtomicInteger reloads = new AtomicInteger();

  private CommitListener listener = (_, _) -> {};

  private StoreState(KeyIndex index, ValueCache values, MetaLoader loaded, Head head) {
    this.index = index;
    this.values = values;
    this.meta = loaded.meta;
    this.origin = loaded.origin;
    this.backupNotes = List.copyOf(loaded.backupNotes);
    this.head = head;
  }

  /**
   * Loads the state from the log. Each lease is reset to its full TTL (L-8).
   *
   * @param auth an empty auth store, into which the log's users and roles are loaded
   * @param leaseGrace extra time added to every lease, because its client could not renew it while
   *     no instance was serving
   */
  public static StoreState load(
      CommitLog log, ValueCache values, AuthStore auth, Host host, Duration leaseGrace)
      throws LogException {
    MetaState meta =
        new MetaState(
            new Lessor(host.clock()::nanoTime),
            auth,
            new AlarmStore(),
            new DowngradeJob(),
            new OwnershipStore(),
            new Baseline(),
            new Term());
    MetaLoader loader = new MetaLoader(meta, leaseGrace);
    IndexLoader.Loaded loaded = IndexLoader.load(log, null, loader, host);
    attach(loaded.index().view(), meta.leases());
    meta.commit();
    var state = new StoreState(loaded.index(), values, loader, loaded.head());
    state.chargeIndex();
    return state;
  }

  /** Attaches the live keys to their leases. */
  public static void attach(KeyIndexView view, Lessor leases) {
    KeyRange all = KeyRange.all();
    view.forEachLive(
        all.from(),
        all.to(),
        (entry, id) -> {
          if (entry.leaseId() != 0) {
            leases.attach(entry.leaseId(), entry.key());
          }
          return true;
        });
  }

  public KeyIndex index() {
    return index;
  }

  /** Returns the value cache, which reads values from the log if they aren't in memory. */
  public ValueCache values() {
    return values;
  }

  public MetaState meta() {
    return meta;
  }

  /**
   * Returns the log head for the published index. While a new view is being published, the result
   * may already be the head for that view.
   */
  public Head head() {
    return head;
  }

  /**
   * Returns the source that the store was imported from, or null if the store started empty or the
   * source is unknown.
   */
  public @Nullable Origin origin() {
    return origin;
  }

  /** Returns the rows that {@link #BACKUP_BUCKET} contained when the log was read. */
  public List<MetaRow> backupNotes() {
    return backupNotes;
  }

  /** Starts a batch on top of the published state. */
  public PendingBatch newBatch() {
    return new PendingBatch(index, meta, values, head);
  }

  /** Undoes the changes of a pending batch. */
  public void rollback() {
    index.discard();
    meta.rollback();
  }

  /**
   * Sets the listener that is notified of published changes. Must be called before the first
   * commit.
   */
  public void setListener(CommitListener receiver) {
    listener = receiver;
  }

  /**
   * Publishes durable changes that have already been applied to the index and the meta state. They
   * go first to the value cache, then to readers of the index, and finally to the listener, which
   * feeds the watchers.
   */
  public void publish(Head newest, List<Change> changes) {
    changes.forEach(values::add);
    publish(newest);
    listener.committed(index.view(), changes);
  }

  private void publish(Head newest) {
    head = newest;
    index.publish(newest.revision(), newest.compactRevision(), newest.position());
    chargeIndex();
  }

  private void chargeIndex() {
    long bytes = index.view().heapBytesInUse() + (long) leases() * Lessor.HEAP_BYTES;
    values.memory().set(Account.INDEX, bytes);
  }

  /** Returns the size that counts towards the index's limit. May be called from any thread. */
  public long indexBytes() {
    return indexBytes(index.view(), leases());
  }

  static long indexBytes(KeyIndexView view, int leases) {
    return view.bytes().heap() + (long) leases * Lessor.HEAP_BYTES;
  }

  /** Replaces the index with another index that was loaded separately. */
  public void replaceWith(KeyIndex loaded, Head newest) {
    index.replaceBy(loaded);
    head = newest;
    chargeIndex();
    reloads.incrementAndGet();
    listener.reloaded(index.view());
  }

  /** Returns a counter that is incremented by each call of {@link #replaceWith}. */
  public int reloads() {
    return reloads.get();
  }

  /** Removes pruned keys from the index if they have no revisions left. */
  public void forget(byte[][] keys, long compactRevision) {
    for (byte[] key : keys) {
      index.forget(key, compactRevision);
    }
    publish(head);
  }

  /** Registers the metrics for revisions, keys, leases and the cache. Must be called only once. */
  public void register(Registrar register) {
    KeyRange all = KeyRange.all();
    register.gauge(
        "Live keys.",
        () -> index.view().count(all.from(), all.to()),
        "rowan_index_keys",
        "etcd_debugging_mvcc_keys_total");
    register.gauge(
        "Current revision of the store.",
        () -> index.view().revision(),
        "rowan_revision",
        "etcd_debugging_mvcc_current_revision");
    register.gauge(
        "Revision of the last compaction.",
        () -> index.view().compactRevision(),
        "rowan_compact_revision",
        "etcd_debugging_mvcc_compact_revision");
    register.gauge("Active leases.", this::leases, "rowan_leases");
    register.gauge(
        "The revision of users, roles and permissions.",
        () -> meta.auth().current().revision(),
        "etcd_debugging_auth_revision");
    values.register(register);
  }

  /** Returns the number of active leases. Other threads may see a slightly outdated number. */
  public int leases() {
    return meta.leases().size();
  }

  /**
   * Returns the total size in bytes of all retained revisions and all leases. May be called from
   * any thread.
   */
  public long rowBytes() {
    return index.view().bytes().kept() + (long) leases() * KeyEntry.ROW_BYTES;
  }

  /** Returns the alarm store, for reading the committed alarms. */
  public AlarmStore alarms() {
    return meta.alarms();
  }

  /** Returns the downgrade job, for reading the committed target version. */
  public DowngradeJob downgrade() {
    return meta.downgrade();
  }

  /** Returns the ownership store, for reading the committed ownership. */
  public OwnershipStore ownership() {
    return meta.ownership();
  }

  private static final class MetaLoader implements Consumer<MetaRow> {
    private final MetaState meta;
    private final Duration leaseGrace;
    private final List<MetaRow> backupNotes = new ArrayList<>();
    private @Nullable Origin origin;

    MetaLoader(MetaState meta, Duration leaseGrace) {
      this.meta = meta;
      this.leaseGrace = leaseGrace;
    }

    @Override
    public void accept(MetaRow row) {
      ByteString blob = row.blob();
      if (blob != null && row.bucket().equals(Origin.BUCKET)) {
        origin = Origin.decode(blob);
      } else if (row.bucket().equals(BACKUP_BUCKET)) {
        backupNotes.add(row);
      } else {
        meta.load(row, leaseGrace);
      }
    }
  }
}
