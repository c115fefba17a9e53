package dev.rowan.store.apply;

import com.google.protobuf.ByteString;
import com.google.protobuf.UnsafeByteOperations;
import dev.rowan.base.etcd.EtcdError;
import dev.rowan.base.etcd.Identity;
import dev.rowan.base.etcd.KeyRange;
import dev.rowan.dialects.LogException;
import dev.rowan.dialects.RowId;
import dev.rowan.proto.etcdserverpb.DeleteRangeRequest;
import dev.rowan.proto.etcdserverpb.DeleteRangeResponse;
import dev.rowan.proto.etcdserverpb.PutRequest;
import dev.rowan.proto.etcdserverpb.PutResponse;
import dev.rowan.proto.etcdserverpb.RangeRequest;
import dev.rowan.proto.etcdserverpb.RangeResponse;
import dev.rowan.proto.etcdserverpb.RequestOp;
import dev.rowan.proto.etcdserverpb.ResponseHeader;
import dev.rowan.proto.etcdserverpb.ResponseOp;
import dev.rowan.proto.etcdserverpb.TxnRequest;
import dev.rowan.proto.etcdserverpb.TxnResponse;
import dev.rowan.proto.mvccpb.KeyValue;
import dev.rowan.store.index.KeyEntry;
import dev.rowan.store.index.KeyIndexView;
import dev.rowan.store.lease.Lessor.Lease;
import dev.rowan.store.quota.FairQuota;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Applies puts, deletions and whole transactions to a pending batch. All checks run before the
 * first change is made, so a rejected request has no effect.
 */
public final class TxnApplier {
  private final PendingBatch pending;
  private final Identity identity;
  private final @Nullable FairQuota quota;

  TxnApplier(PendingBatch pending, Identity identity, @Nullable FairQuota quota) {
    this.quota = quota;
    this.pending = pending;
    this.identity = identity;
  }

  /** Executes a read-only transaction. */
  public static TxnResponse.Builder read(TxnRequest txn, ReadView state) throws LogException {
    boolean success = Compares.decide(txn, state).get(0);
    TxnResponse.Builder response = TxnResponse.newBuilder().setSucceeded(success);
    List<RequestOp> ops = success ? txn.getSuccessList() : txn.getFailureList();
    for (RequestOp op : ops) {
      checkRevision(op.getRequestRange(), state);
    }
    for (RequestOp op : ops) {
      RangeResponse.Builder range =
          range(op.getRequestRange(), state).setHeader(revision(state.revision()));
      response.addResponses(ResponseOp.newBuilder().setResponseRange(range));
    }
    return response;
  }

  private static void checkRevision(RangeRequest range, ReadView state) {
    if (range.getRevision() > state.revision()) {
      throw EtcdError.FUTURE_REVISION.exception();
    }
    if (range.getRevision() != 0 && range.getRevision() < state.compactRevision()) {
      throw EtcdError.COMPACTED.exception();
    }
  }

  private static RangeResponse.Builder range(RangeRequest request, ReadView state)
      throws LogException {
    Selection selection =
        Selection.of(
            request,
            state.view(),
            state.revision(),
            state.compactRevision(),
            new Selection.Room(state.bytesLeft(), false));
    return selection.buildResponse(state.values(selection.refs()));
  }

  private static ResponseHeader revision(long revision) {
    return ResponseHeader.newBuilder().setRevision(revision).build();
  }

  PutResponse put(PutRequest request) throws LogException {
    pending.begin();
    checkLease(request);
    checkKeyExistsIfIgnored(request);
    admit(List.of(request));
    PutResponse.Builder response = apply(request);
    return response.setHeader(identity.header(pending.end())).build();
  }

  DeleteRangeResponse deleteRange(DeleteRangeRequest request) throws LogException {
    pending.begin();
    checkChangeCount(deletedKeys(request));
    DeleteRangeResponse.Builder response = apply(request);
    return response.setHeader(identity.header(pending.end())).build();
  }

  TxnResponse txn(TxnRequest request) throws LogException {
    pending.begin();
    BitSet branches = Compares.decide(request, pending);
    Path path = new Path(branches);
    path.check(request);
    checkChangeCount(path.changes);
    admit(path.puts);
    TxnResponse.Builder response = new Path(branches).apply(request);
    return response.setHeader(identity.header(pending.end())).build();
  }

  private void admit(List<PutRequest> puts) throws LogException {
    if (quota != null) {
      quota.admit(puts, pending);
    }
  }

  private static void checkChangeCount(long changes) {
    if (changes > RowId.SUB_MAX) {
      throw EtcdError.TOO_MANY_OPS.exception();
    }
  }

  /** Traverses the chosen branches of a transaction and of its nested transactions. */
  private final class Path {
    private final BitSet branches;

    /** The puts that have passed {@link #check}. */
    private final List<PutRequest> puts = new ArrayList<>();

    /** An upper bound on the changes of the operations that have passed {@link #check}. */
    private long changes;

    private int nextBranch;

    Path(BitSet branches) {
      this.branches = branches;
    }

    private List<RequestOp> enter(TxnRequest txn) {
      return branches.get(nextBranch++) ? txn.getSuccessList() : txn.getFailureList();
    }

    /** Checks every operation (KV-56). */
    void check(TxnRequest txn) throws LogException {
      for (RequestOp op : enter(txn)) {
        switch (op.getRequestCase()) {
          case REQUEST_RANGE -> checkRevision(op.getRequestRange(), pending);
          case REQUEST_PUT -> {
            checkLease(op.getRequestPut());
            checkKeyExistsIfIgnored(op.getRequestPut());
            puts.add(op.getRequestPut());
            changes++;
          }
          case REQUEST_DELETE_RANGE -> changes += deletedKeys(op.getRequestDeleteRange());
          case REQUEST_TXN -> check(op.getRequestTxn());
          case REQUEST_NOT_SET -> throw EtcdError.KEY_NOT_FOUND.exception();
        }
      }
    }

    TxnResponse.Builder apply(TxnRequest txn) throws LogException {
      boolean success = branches.get(nextBranch);
      TxnResponse.Builder response = TxnResponse.newBuilder().setSucceeded(success);
      for (RequestOp op : enter(txn)) {
        response.addResponses(apply(op));
      }
      return response;
    }

    private ResponseOp apply(RequestOp op) throws LogException {
      ResponseOp.Builder response = ResponseOp.newBuilder();
      switch (op.getRequestCase()) {
        case REQUEST_RANGE -> {
          RangeResponse.Builder range = range(op.getRequestRange(), new TransactionView(pending));
          response.setResponseRange(range.setHeader(revision(revisionSoFar())));
        }
        case REQUEST_PUT -> {
          PutResponse.Builder put = TxnApplier.this.apply(op.getRequestPut());
          response.setResponsePut(put.setHeader(revision(revisionSoFar())));
        }
        case REQUEST_DELETE_RANGE -> {
          DeleteRangeResponse.Builder deletion = TxnApplier.this.apply(op.getRequestDeleteRange());
          response.setResponseDeleteRange(deletion.setHeader(revision(revisionSoFar())));
        }
        case REQUEST_TXN ->
            response.setResponseTxn(
                apply(op.getRequestTxn()).setHeader(ResponseHeader.getDefaultInstance()));
        case REQUEST_NOT_SET -> throw EtcdError.KEY_NOT_FOUND.exception();
      }
      return response.build();
    }
  }

  private long revisionSoFar() {
    return pending.changed() ? pending.nextRevision() : pending.revision();
  }

  /**
   * The pending batch as seen by an operation inside a transaction, including the transaction's
   * earlier writes.
   */
  private record TransactionView(PendingBatch pending) implements ReadView {
    @Override
    public long revision() {
      return pending.changed() ? pending.nextRevision() : pending.revision();
    }

    @Override
    public long compactRevision() {
      return pending.compactRevision();
    }

    @Override
    public @Nullable KeyEntry live(byte[] key) {
      return pending.live(key);
    }

    @Override
    public KeyIndexView view() {
      return pending.view();
    }

    @Override
    public @Nullable KeyValue[] values(RowRefs refs) throws LogException {
      return pending.values(refs);
    }

    @Override
    public long bytesLeft() {
      return pending.bytesLeft();
    }
  }

  private void checkLease(PutRequest request) {
    if (request.getLease() == 0) {
      return;
    }
    Lease lease = pending.leases().require(request.getLease());
    // A revocation deletes all of the lease's keys in one revision.
    if (!lease.keys().contains(request.getKey())) {
      checkChangeCount(lease.keys().size() + 1L);
    }
  }

  private void checkKeyExistsIfIgnored(PutRequest request) {
    if ((request.getIgnoreValue() || request.getIgnoreLease())
        && pending.live(request.getKey().toByteArray()) == null) {
      throw EtcdError.KEY_NOT_FOUND.exception();
    }
  }

  private long deletedKeys(DeleteRangeRequest request) {
    KeyRange range = KeyRange.of(request.getKey(), request.getRangeEnd());
    return range.empty() ? 0 : pending.view().count(range.from(), range.to());
  }

  private PutResponse.Builder apply(PutRequest request) throws LogException {
    PutResponse.Builder response = PutResponse.newBuilder();
    byte[] key = request.getKey().toByteArray();
    ByteString value = request.getValue();
    long leaseId = request.getLease();
    if (request.getPrevKv() || request.getIgnoreValue() || request.getIgnoreLease()) {
      KeyEntry before = pending.live(key);
      if (before != null) {
        KeyValue previous = rowOf(before);
        value = request.getIgnoreValue() ? previous.getValue() : value;
        leaseId = request.getIgnoreLease() ? before.leaseId() : leaseId;
        if (request.getPrevKv()) {
          response.setPrevKv(previous);
        }
      }
    }
    pending.put(key, request.getKey(), value, leaseId);
    return response;
  }

  private DeleteRangeResponse.Builder apply(DeleteRangeRequest request) throws LogException {
    KeyRange range = KeyRange.of(request.getKey(), request.getRangeEnd());
    DeleteRangeResponse.Builder response = DeleteRangeResponse.newBuilder();
    List<KeyEntry> entries = pending.live(range);
    if (request.getPrevKv()) {
      addRows(entries, response);
    }
    long keyBytes = entries.stream().mapToLong(entry -> entry.key().length).sum();
    pending.reserveDeletion(entries.size(), keyBytes);
    for (KeyEntry entry : entries) {
      pending.delete(entry, UnsafeByteOperations.unsafeWrap(entry.key()));
    }
    return response.setDeleted(entries.size());
  }

  private void addRows(List<KeyEntry> entries, DeleteRangeResponse.Builder response)
      throws LogException {
    for (@Nullable KeyValue kv : pending.values(RowRefs.latest(entries))) {
      response.addPrevKvs(requirePresent(kv));
    }
  }

  private KeyValue rowOf(KeyEntry entry) throws LogException {
    return requirePresent(pending.values(RowRefs.latest(List.of(entry)))[0]);
  }

  private static KeyValue requirePresent(@Nullable KeyValue kv) {
    if (kv == null) {
      throw new IllegalStateException("the latest row of a live key is missing from the log");
    }
    return kv;
  }
}
