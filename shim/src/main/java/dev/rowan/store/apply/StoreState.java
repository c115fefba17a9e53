package dev.rowan.store.apply;

import com.google.protobuf.ByteString;
import dev.rowan.base.etcd.KeyRange;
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
import dev.rowan.store.quota.Baseline;
import dev.rowan.telemetry.metrics.Registrar;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * What an instance holds in memory of its log: the key index, recent values, leases and the other
 * meta state, and the head that they are at. The sequencer's thread changes it. Any thread may read
 * the head, the index's published view, and what each part says is committed.
 */
public final class StoreState {
  /** The meta bucket of the term. */
  public static final String TERM_BUCKET = Applier.TERM_BUCKET;

  /** The meta bucket of the backup's notes. */
  public static final String BACKUP_BUCKET = "backup";

  private final KeyIndex index;
  private final ValueCache values;
  private final MetaState meta;
  private final long newestTerm;
  private final @Nullable Origin origin;
  private final List<MetaRow> backupNotes;
  private volatile Head head;

  /** How often the index was replaced. */
  private final AtomicInteger reloads = new AtomicInteger();

  private CommitListener listener = (_, _) -> {};

  private StoreState(KeyIndex index, ValueCache values, MetaLoader loaded, Head head) {
    this.index = index;
    this.values = values;
    this.meta = loaded.meta;
    this.newestTerm = loaded.newestTerm;
    this.origin = loaded.origin;
    this.backupNotes = List.copyOf(loaded.backupNotes);
    this.head = head;
  }

  /**
   * Reads the log. Each lease gets its whole time to live from now (L-8).
   *
   * @param auth empty; the log's users and roles are loaded into it
   * @param leaseGrace added to every lease's time: its holder could not renew it while no instance
   *     was serving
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
            new Baseline());
    MetaLoader loader = new MetaLoader(meta, leaseGrace);
    IndexLoader.Loaded loaded = IndexLoader.load(log, loader, host);
    attach(loaded.index().view(), meta.leases());
    meta.commit();
    return new StoreState(loaded.index(), values, loader, loaded.head());
  }

  /** Attaches the live keys to their leases. */
  public static void attach(KeyIndexView view, Lessor leases) {
    KeyRange all = KeyRange.all();
    view.forEachLive(
        all.from(),
        all.to(),
        (entry, id) -> {
          if (entry.leaseId() != 0) {
            leases.attach(entry.leaseId(), ByteString.copyFrom(entry.key()));
          }
          return true;
        });
  }

  public KeyIndex index() {
    return index;
  }

  /** The values of keys; those that aren't in memory are read from the log. */
  public ValueCache values() {
    return values;
  }

  public MetaState meta() {
    return meta;
  }

  /** The head that the index is at, or is just being published at. */
  public Head head() {
    return head;
  }

  /** The term of the instance that started last; 1 in a fresh store. */
  public long newestTerm() {
    return newestTerm;
  }

  /** What the store was imported from; null if it began empty or Rowan doesn't know it. */
  public @Nullable Origin origin() {
    return origin;
  }

  /** The rows of {@link #BACKUP_BUCKET} when the log was read. */
  public List<MetaRow> backupNotes() {
    return backupNotes;
  }

  /** Begins a batch on top of what is published. */
  public PendingBatch newBatch() {
    return new PendingBatch(index, meta, values, head);
  }

  /** Takes back what a pending batch changed. */
  public void rollback() {
    index.discard();
    meta.rollback();
  }

  /** Sets who receives what is published. Called before the first commit. */
  public void publishTo(CommitListener receiver) {
    listener = receiver;
  }

  /**
   * Publishes durable changes that the index and the meta state hold already: first to the value
   * cache, then to readers of the index, and last to the listener, which feeds the watchers.
   */
  public void publish(Head newest, List<Change> changes) {
    changes.forEach(values::add);
    publish(newest);
    listener.committed(index.view(), changes);
  }

  private void publish(Head newest) {
    head = newest;
    index.publish(newest.revision(), newest.compactRevision(), newest.position());
  }

  /** Takes over an index that was loaded next to this one. */
  public void replaceBy(KeyIndex loaded, Head newest) {
    index.replaceBy(loaded);
    head = newest;
    reloads.incrementAndGet();
    listener.reloaded(index.view());
  }

  /** Changes after each {@link #replaceBy}. */
  public int reloads() {
    return reloads.get();
  }

  /** Forgets pruned keys that have no revision left. */
  public void forget(byte[][] keys, long compactRevision) {
    for (byte[] key : keys) {
      index.forget(key, compactRevision);
    }
    publish(head);
  }

  /** Exports the revisions, the keys, the leases and the cache. Called once. */
  public void register(Registrar register) {
    KeyRange all = KeyRange.all();
    register.gauge(
        "Live keys.",
        () -> index.view().count(all.from(), all.to()),
        "rowan_index_keys",
        "etcd_debugging_mvcc_keys_total");
    register.gauge(
        "Newest revision.",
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

  /** Leases that have not ended. Other threads may see the number of a moment ago. */
  public int leases() {
    return meta.leases().size();
  }

  /** The bytes of the rows of all kept revisions and of the leases. Any thread. */
  public long rowBytes() {
    return index.view().bytes().kept() + (long) leases() * KeyEntry.ROW_BYTES;
  }

  /** The alarms; for reading what is durable. */
  public AlarmStore alarms() {
    return meta.alarms();
  }

  /** The downgrade; for reading what is durable. */
  public DowngradeJob downgrade() {
    return meta.downgrade();
  }

  /** The ownership; for reading what is durable. */
  public OwnershipStore ownership() {
    return meta.ownership();
  }

  private static final class MetaLoader implements Consumer<MetaRow> {
    private final MetaState meta;
    private final Duration leaseGrace;
    private final List<MetaRow> backupNotes = new ArrayList<>();
    private long newestTerm = 1;
    private @Nullable Origin origin;

    MetaLoader(MetaState meta, Duration leaseGrace) {
      this.meta = meta;
      this.leaseGrace = leaseGrace;
    }

    @Override
    public void accept(MetaRow row) {
      ByteString blob = row.blob();
      if (blob != null && row.bucket().equals(Applier.TERM_BUCKET)) {
        newestTerm = Long.parseLong(blob.toStringUtf8());
      } else if (blob != null && row.bucket().equals(Origin.BUCKET)) {
        origin = Origin.decode(blob);
      } else if (row.bucket().equals(BACKUP_BUCKET)) {
        backupNotes.add(row);
      } else {
        meta.load(row, leaseGrace);
      }
    }
  }
}
