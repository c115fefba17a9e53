package dev.rowan.features.backup.prefix;

import dev.rowan.base.command.CommandException;
import dev.rowan.base.etcd.EtcdError;
import dev.rowan.dialects.LogRow;
import dev.rowan.net.client.LiveEtcd;
import dev.rowan.net.client.Pipeline;
import dev.rowan.proto.etcdserverpb.DeleteRangeRequest;
import dev.rowan.proto.etcdserverpb.PutRequest;
import dev.rowan.proto.etcdserverpb.RequestOp;
import io.grpc.StatusRuntimeException;
import java.util.HashMap;
import java.util.Map;

/**
 * Writes the differences between a prefix and its source. Each key gets its own revision, as under
 * kube-apiserver, and is written only if no client has changed it. Not thread-safe.
 */
final class SyncWrites implements KeyPair.Visitor {
  private final LiveEtcd store;
  private final PrefixImage source;
  private final boolean ownLeases;
  private final Pipeline calls;
  private final Runnable written;

  /** The store's lease for each of the source's. */
  private final Map<Long, Long> leases = new HashMap<>();

  /**
   * @param ownLeases whether the source's lease IDs are this store's, so that their holders may
   *     still be renewing them
   * @param written runs on the calling thread after each key
   */
  SyncWrites(
      LiveEtcd store, PrefixImage source, boolean ownLeases, Pipeline calls, Runnable written) {
    this.store = store;
    this.source = source;
    this.ownLeases = ownLeases;
    this.calls = calls;
    this.written = written;
  }

  @Override
  public void accept(KeyPair pair) throws CommandException {
    if (pair.differs()) {
      RequestOp operation = operation(pair);
      calls.start(operation.getSerializedSize(), () -> write(pair, operation));
    }
  }

  private RequestOp operation(KeyPair pair) throws CommandException {
    LogRow wanted = pair.wanted();
    RequestOp.Builder operation = RequestOp.newBuilder();
    if (wanted == null) {
      operation.getRequestDeleteRangeBuilder().setKey(pair.key());
    } else {
      PutRequest.Builder put = operation.getRequestPutBuilder();
      put.setKey(pair.key()).setValue(wanted.value()).setLease(leaseFor(wanted.leaseId()));
    }
    return operation.build();
  }

  private long leaseFor(long original) throws CommandException {
    if (original == 0) {
      return 0;
    }
    Long lease = leases.get(original);
    if (lease == null) {
      boolean alive = ownLeases && store.grantedSeconds(original) > 0;
      lease = alive ? original : store.grant(source.leaseSeconds(original));
      leases.put(original, lease);
    }
    return lease;
  }

  /** May be called from any thread. */
  private Runnable write(KeyPair pair, RequestOp operation) throws CommandException {
    try {
      boolean done =
          store.ifUnchanged(pair.key(), KeyPair.revision(pair.present()), operation).getSucceeded()
              // The key's lease may have expired in the meantime.
              || (KeyPair.isLeased(pair.present())
                  && store.ifUnchanged(pair.key(), 0, operation).getSucceeded());
      if (!done) {
        throw PrefixSync.clientWrote(pair);
      }
    } catch (StatusRuntimeException e) {
      if (!EtcdError.LEASE_NOT_FOUND.text().equals(e.getStatus().getDescription())) {
        throw store.failed("writing " + pair.name(), e);
      }
      // The new lease has already expired, and would have taken the key with it.
      DeleteRangeRequest key = DeleteRangeRequest.newBuilder().setKey(pair.key()).build();
      return write(pair, RequestOp.newBuilder().setRequestDeleteRange(key).build());
    }
    return written;
  }
}
