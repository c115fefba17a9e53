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
 * A caller that wants a lock or an election. Its key stands below the name of the lock, bound to
 * the caller's lease, and the oldest key wins. Each contender waits until the key right before its
 * own is deleted, so that a deletion wakes one contender and not all of them:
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
    // Lower-case hexadecimal with a sign: name/2f, name/-2f.
    ByteString path = name.concat(ByteString.copyFromUtf8("/" + Long.toString(leaseId, 16)));
    this.key = LeaderKey.newBuilder().setName(name).setKey(path).setLease(leaseId).build();
  }

  /** The key, with its create revision once it exists. */
  LeaderKey key() {
    return key;
  }

  /** A range of all keys below a name: '0' is the byte after '/'. */
  static RangeRequest.Builder keys(ByteString name) {
    return RangeRequest.newBuilder()
        .setKey(name.concat(ByteString.copyFromUtf8("/")))
        .setRangeEnd(name.concat(ByteString.copyFromUtf8("0")));
  }

  /**
   * Creates the key. If the lease has one already, the caller takes that over, and the first
   * response holds it.
   *
   * @param more read in the same transaction
   */
  TxnResponse enter(ByteString value, RequestOp... more) throws StatusException {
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
   * Waits until no older key is left. A serializable read will do: this instance has the
   * contender's key, so it has had all older ones, and the watch reports those that were deleted
   * since.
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

  /** Leaves the key to the caller, unless that has cancelled. */
  void win() throws StatusException {
    client.requireCaller();
    won = true;
  }

  /**
   * Deletes the key unless it has won. The server does it in its own name, since the caller's token
   * may have expired in the meantime.
   */
  @Override
  public void close() {
    if (!won && key.getRev() != 0) {
      try {
        var _ = Credentials.ofServer(Context.current()).call(() -> delete(client, key));
      } catch (Exception e) {
        // The key ends with its lease.
      }
    }
  }

  /** Deletes a key if it is still the one that was created at that revision. */
  static TxnResponse delete(BlockingClient client, LeaderKey key) throws StatusException {
    var delete = DeleteRangeRequest.newBuilder().setKey(key.getKey());
    var op = RequestOp.newBuilder().setRequestDeleteRange(delete).build();
    return client.kv().txn(ifCreated(key, op).build());
  }

  static RequestOp put(LeaderKey key, ByteString value) {
    var put = PutRequest.newBuilder().setKey(key.getKey()).setValue(value).setLease(key.getLease());
    return RequestOp.newBuilder().setRequestPut(put).build();
  }

  /** Does something if a key was created at its revision; at revision 0, if there is none. */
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
