package dev.rowan.it;

import dev.rowan.proto.etcdserverpb.PutRequest;
import dev.rowan.proto.etcdserverpb.RequestOp;
import dev.rowan.proto.etcdserverpb.TxnRequest;
import java.util.HashSet;
import java.util.Set;
import java.util.function.IntFunction;

/** Fills a store quickly, using large transactions. */
public final class ManyKeys {
  private static final int TXN_PUTS = 2_000;

  /** The flag that a server needs to accept those transactions. */
  public static final String FLAG = "--max-txn-ops=" + TXN_PUTS;

  private ManyKeys() {}

  /** Writes keys, and renews the leases of each transaction so that none expires meanwhile. */
  public static void put(Client client, int keys, IntFunction<PutRequest.Builder> puts) {
    try (LeaseSession renewals = client.keepAlive()) {
      for (int first = 0; first < keys; first += TXN_PUTS) {
        var txn = TxnRequest.newBuilder();
        Set<Long> leases = new HashSet<>();
        for (int i = first; i < Math.min(keys, first + TXN_PUTS); i++) {
          PutRequest.Builder put = puts.apply(i);
          txn.addSuccess(RequestOp.newBuilder().setRequestPut(put));
          leases.add(put.getLease());
        }
        var _ = client.kv().txn(txn.build());
        leases.remove(0L);
        for (long leaseId : leases) {
          renewals.renew(leaseId);
          var _ = renewals.next();
        }
      }
    }
  }
}
