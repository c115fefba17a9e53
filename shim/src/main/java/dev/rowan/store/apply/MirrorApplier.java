package dev.rowan.store.apply;

import com.google.common.collect.Iterables;
import com.google.protobuf.ByteString;
import dev.rowan.base.etcd.EtcdError;
import dev.rowan.dialects.LogException;
import dev.rowan.dialects.MetaRow;
import dev.rowan.proto.mvccpb.Event;
import dev.rowan.proto.mvccpb.Event.EventType;
import dev.rowan.proto.mvccpb.KeyValue;
import dev.rowan.proto.rowanpb.Ownership;
import dev.rowan.store.index.KeyEntry;
import dev.rowan.store.lease.Lessor;
import dev.rowan.store.lease.Lessor.Lease;
import dev.rowan.store.model.LeaseRows;
import dev.rowan.store.model.MirrorRows;
import dev.rowan.store.request.AuthCommand;
import dev.rowan.store.request.Command;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;

/**
 * Applies the changes that a mirror copies from its source, and changes of ownership (which of the
 * two accepts writes). Ownership is stored in the log, so a command's log position determines
 * whether the store was still a mirror when the command ran. Runs on the sequencer's thread.
 */
public final class MirrorApplier {
  private static final int COMPARED_MAX = 500;

  private final PendingBatch pending;
  private final Lessor leases;
  private final OwnershipStore ownership;

  /**
   * Thrown if the source's events are inconsistent with this store's state. The batch must be
   * rolled back.
   */
  public static final class Mismatch extends RuntimeException {
    private static final long serialVersionUID = 1;

    private Mismatch(long revision, String what) {
      super("revision " + revision + " " + what);
    }
  }

  MirrorApplier(PendingBatch pending) {
    this.pending = pending;
    this.leases = pending.leases();
    this.ownership = pending.metaState().ownership();
  }

  /** Returns whether this store accepts writes itself, rather than mirroring a source. */
  boolean owns() {
    return MirrorRows.owns(ownership.current());
  }

  /**
   * Rejects a client command that requires a writable store, unless this store accepts writes
   * itself.
   */
  void checkOwner(Command<?> command) {
    if (owns()) {
      return;
    }
    boolean reads = Command.isReadOnly(command);
    if (command instanceof Command.OfClient<?>) {
      if (!reads || MirrorRows.follows(ownership.current())) {
        throw EtcdError.OWNER_CHANGED.exception();
      }
    } else if (command instanceof Command.Downgrade
        || (!reads
            && command instanceof Command.Auth<?>(var change)
            && change instanceof AuthCommand.OfClient<?>)) {
      throw EtcdError.NOT_OWNER.exception();
    }
  }

  Object apply(Command.OfMirror<?> command) throws LogException {
    return switch (command) {
      case Command.Copy copy -> copy(copy);
      case Command.ListLeases _ -> listLeases();
      case Command.MoveOwnership move -> move(move);
    };
  }

  private Set<Long> copy(Command.Copy copy) throws LogException {
    Ownership current = ownership.current();
    if (!MirrorRows.follows(current) || current.getTakeovers() != copy.takeovers()) {
      throw EtcdError.OWNER_CHANGED.exception();
    }
    Set<Long> unknown = unknownLeases(copy);
    if (!unknown.isEmpty()) {
      return unknown;
    }
    copy.granted().forEach(this::grant);
    List<Event> events = copy.events();
    for (int from = 0, to = 0; from < events.size(); from = to) {
      long revision = revision(events.get(from));
      while (to < events.size() && revision(events.get(to)) == revision) {
        to++;
      }
      if (revision > pending.revision()) {
        append(revision, events.subList(from, to));
      } else if (from == 0 && revision >= pending.compactRevision()) {
        compare(revision, events.subList(from, to));
      }
    }
    copy.ended().forEach(this::removeLeaseIfEmpty);
    if (copy.compactRevision() > pending.compactRevision()
        && copy.compactRevision() <= pending.revision()) {
      pending.compact(copy.compactRevision());
    }
    return Set.of();
  }

  private static long revision(Event event) {
    return event.getKv().getModRevision();
  }

  private Set<Long> unknownLeases(Command.Copy copy) {
    Set<Long> unknown = new HashSet<>();
    for (Event event : copy.events()) {
      long leaseId = event.getKv().getLease();
      if (leaseId != 0
          && revision(event) > pending.revision()
          && leases.find(leaseId) == null
          && !copy.granted().containsKey(leaseId)) {
        unknown.add(leaseId);
      }
    }
    return unknown;
  }

  private void append(long revision, List<Event> events) {
    if (revision != pending.nextRevision()) {
      throw new Mismatch(pending.nextRevision(), "is missing from the source's events");
    }
    pending.begin();
    for (Event event : events) {
      KeyValue kv = event.getKv();
      byte[] key = kv.getKey().toByteArray();
      if (event.getType() == EventType.PUT) {
        pending.put(key, kv.getKey(), kv.getValue(), kv.getLease());
        KeyValue stored = pending.changes().getLast().kv();
        if (stored.getCreateRevision() != kv.getCreateRevision()
            || stored.getVersion() != kv.getVersion()) {
          throw new Mismatch(
              revision, "changes a key whose earlier revisions differ in the mirror");
        }
      } else {
        KeyEntry before = pending.live(key);
        if (before == null) {
          throw new Mismatch(revision, "deletes a key that the mirror doesn't have");
        }
        pending.delete(before, kv.getKey());
      }
    }
    pending.end();
  }

  /**
   * Verifies that the source's events match a revision that the store already has. Only the last
   * change of each key is compared. To keep this cheap, only a sample of a large revision is
   * checked, because the check is repeated whenever another instance commits first.
   */
  private void compare(long revision, List<Event> events) throws LogException {
    Set<ByteString> seen = new HashSet<>();
    for (Event event : Iterables.limit(events.reversed(), COMPARED_MAX)) {
      KeyValue kv = event.getKv();
      if (!seen.add(kv.getKey())) {
        continue;
      }
      KeyEntry entry = pending.view().get(kv.getKey().toByteArray());
      long id = entry == null ? 0 : entry.idAt(revision);
      var refs = new RowRefs();
      if (entry != null && id > 0) {
        refs.add(entry, id);
      }
      boolean same =
          event.getType() == EventType.DELETE
              ? id <= 0
              : id > 0 && kv.equals(pending.values(refs)[0]);
      if (!same) {
        throw new Mismatch(revision, "has different changes in the mirror");
      }
    }
  }

  private void grant(long leaseId, long ttlSeconds) {
    Lease known = leases.find(leaseId);
    if (known == null || known.ttlSeconds() != ttlSeconds) {
      leases.set(leaseId, ttlSeconds);
      pending.setMeta(LeaseRows.BUCKET, LeaseRows.id(leaseId), LeaseRows.blob(leaseId, ttlSeconds));
    }
  }

  /**
   * Removes a lease that no longer exists at the source. Does nothing while the lease still has
   * keys, because their deletions must be copied first.
   */
  private void removeLeaseIfEmpty(long leaseId) {
    Lease lease = leases.find(leaseId);
    if (lease != null && lease.keys().isEmpty()) {
      leases.remove(lease);
      pending.setMeta(LeaseRows.BUCKET, LeaseRows.id(leaseId), null);
    }
  }

  private Map<Long, Long> listLeases() {
    Map<Long, Long> all = new HashMap<>();
    leases.byRemainingTime().forEach(lease -> all.put(lease.id(), lease.ttlSeconds()));
    return all;
  }

  private Ownership move(Command.MoveOwnership move) {
    if (!ownership.current().equals(move.from())) {
      throw EtcdError.OWNER_CHANGED.exception();
    }
    Ownership next = move.to();
    if (MirrorRows.owns(next) && MirrorRows.follows(move.from())) {
      if (next.getFence() != 0 && next.getTakenRevision() != pending.revision()) {
        throw new Mismatch(pending.revision(), "is not the last revision of the fenced source");
      }
      next = next.toBuilder().setTakenRevision(pending.revision()).build();
    }
    Map<Long, Long> all = move.leases();
    if (all != null) {
      all.forEach(this::grant);
      listLeases().keySet().stream()
          .filter(id -> !all.containsKey(id))
          .forEach(this::removeLeaseIfEmpty);
    }
    store(MirrorRows.row(next));
    return next;
  }

  /** Stores one of the {@link MirrorRows}. */
  void store(MetaRow row) {
    pending.metaState().apply(row);
    pending.setMeta(row.bucket(), row.id(), row.blob());
  }
}
