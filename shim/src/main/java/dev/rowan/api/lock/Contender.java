package dev.rowan.api.lock;

import com.google.protobuf.ByteString;
import dev.rowan.proto.etcdserverpb.Compare;
import dev.rowan.proto.etcdserverpb.DeleteRangeRequest;
import dev.rowan.proto.etcdserverpb.PutRequest;
import dev.rowan.proto.etcdserverpb.RangeRequest;
import dev.rowan.proto.etcdserverpb.RequestOp;
import dev.rowan.proto.etcdserverpb.TxnRequest;
import dev.rowan.proto.etcdserverpb.TxnResponse;
import dev.rowan.proto.etcdserverpb.WatchCreateRequest;
import dev.rowan.proto.v3electionpb.LeaderKey;
import dev.rowan.store.request.Credentials;
import io.grpc.Context;
import io.grpc.StatusException;

/**
 * A caller that competes for a lock or an election. Its key is prefixed with the lock's name and
 * attached to the caller's lease, and the oldest key wins. Each contender waits only for the
 * deletion of the key immediately before its own, so that a deletion wakes one contender rather
 * than all of them:
 *
 * <pre>
 * name/2a  created at 5   has won
 * name/07  created at 8   waits until name/2a is deleted
 * name/b1  created at 9   waits until name/07 is deleted, then looks for the key before its own
 * </pre>
 */
final class Contender implements AutoCloseable {
  private final BlockingClient client;
  private LeaderKey key;
  private boolean won;

  Contender(BlockingClient client, ByteString name, long leaseId) {
    this.client = client;
    // The lease id is formatted as signed, lower-case hexadecimal, as in name/2f or name/-2f.
    ByteString path = name.concat(ByteString.copyFromUtf8("/" + Long.toString(leaseId, 16)));
    this.key = LeaderKey.newBuilder().setName(name).setKey(path).setLease(leaseId).build();
  }

  /** Returns this contender's key, which includes the create revision once the key exists. */
  LeaderKey key() {
    return key;
  }

  /**
   * Returns a range request for all keys under a name. The range ends at '0', the byte after '/'.
   */
  static RangeRequest.Builder keys(ByteString name) {
    return RangeRequest.newBuilder()
        .setKey(name.concat(ByteString.copyFromUtf8("/")))
        .setRangeEnd(name.concat(ByteString.copyFromUtf8("0")));
  }

  /**
   * Creates this contender's key, or reuses the existing key for the same lease. In the latter
   * case, the transaction's first response contains that key.
   *
   * @param more additional reads to run in the same transaction
   */
  TxnResponse createKey(ByteString value, RequestOp... more) throws StatusException {
    var old = RangeRequest.newBuilder().setKey(key.getKey());
    var txn = ifCreated(key, put(key, value));
    txn.addFailure(RequestOp.newBuilder().setRequestRange(old));
    for (RequestOp read : more) {
      txn.addSuccess(read).addFailure(read);
    }
    TxnResponse entry = client.kv().txn(txn.build());
    long revision =
        entry.getSucceeded()
            ? entry.getHeader().getRevision()
            : entry.getResponses(0).getResponseRange().getKvs(0).getCreateRevision();
    key = key.toBuilder().setRev(revision).build();
    return entry;
  }

  /**
   * Waits until no older key remains. A serializable read is sufficient: this instance has seen the
   * contender's key, so it has also seen all older keys. If the read returns a key that has since
   * been deleted, the watch reports the deletion.
   */
  void awaitTurn() throws StatusException, InterruptedException {
    var before =
        keys(key.getName())
            .setMaxCreateRevision(key.getRev() - 1)
            .setSortTarget(RangeRequest.SortTarget.CREATE)
            .setSortOrder(RangeRequest.SortOrder.DESCEND)
            .setLimit(1)
            .setKeysOnly(true)
            .setSerializable(true)
            .build();
    while (true) {
      var found = client.kv().range(before);
      if (found.getKvsCount() == 0) {
        return;
      }
      var deletion =
          WatchCreateRequest.newBuilder()
              .setKey(found.getKvs(0).getKey())
              .setStartRevision(found.getHeader().getRevision() + 1)
              .addFilters(WatchCreateRequest.FilterType.NOPUT);
      try (var watch = client.watch(deletion)) {
        var _ = watch.next();
      }
    }
  }

  /**
   * Marks this contender as the winner, so that its key is kept. Fails if the caller has cancelled
   * the call.
   */
  void win() throws StatusException {
    client.throwIfCancelled();
    won = true;
  }

  /**
   * Deletes the key unless this contender has won. The deletion uses the server's credentials,
   * because the caller's token may have expired in the meantime.
   */
  @Override
  public void close() {
    if (!won && key.getRev() != 0) {
      try {
        var _ = Credentials.ofServer(Context.current()).call(() -> delete(client, key));
      } catch (Exception e) {
        // The failure is ignored because the key is deleted anyway when its lease expires.
      }
    }
  }

  /** Deletes a key if its create revision still matches the one in {@code key}. */
  static TxnResponse delete(BlockingClient client, LeaderKey key) throws StatusException {
    var delete = DeleteRangeRequest.newBuilder().setKey(key.getKey());
    var op = RequestOp.newBuilder().setRequestDeleteRange(delete).build();
    return client.kv().txn(ifCreated(key, op).build());
  }

  static RequestOp put(LeaderKey key, ByteString value) {
    var put = PutRequest.newBuilder().setKey(key.getKey()).setValue(value).setLease(key.getLease());
    return RequestOp.newBuilder().setRequestPut(put).build();
  }

  /**
   * Builds a transaction that runs an operation only if the key's create revision matches the one
   * in {@code key}. Revision 0 means that the key must not exist.
   */
  static TxnRequest.Builder ifCreated(LeaderKey key, RequestOp then) {
    var created =
        Compare.newBuilder()
            .setTarget(Compare.CompareTarget.CREATE)
            .setResult(Compare.CompareResult.EQUAL)
            .setKey(key.getKey())
            .setCreateRevision(key.getRev());
    return TxnRequest.newBuilder().addCompare(created).addSuccess(then);
  }
}
