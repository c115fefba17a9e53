package dev.rowan.cli.warmup;

import com.google.protobuf.ByteString;
import dev.rowan.proto.etcdserverpb.KVGrpc;
import dev.rowan.proto.etcdserverpb.PutRequest;
import dev.rowan.proto.etcdserverpb.RequestOp;
import dev.rowan.proto.etcdserverpb.TxnRequest;
import io.grpc.Grpc;
import io.grpc.InsecureChannelCredentials;
import io.grpc.ManagedChannel;

/**
 * Defines the objects that {@link Warmup} uses. Also acts as the client that populates the store
 * before the servers are restarted.
 */
public final class WarmupObjects {
  static final ByteString PREFIX = ByteString.copyFromUtf8("/warmup/");
  static final ByteString PREFIX_END = ByteString.copyFromUtf8("/warmup0");

  /** The number of objects written in each transaction, and therefore under one revision. */
  static final int TXN_PUTS = 100;

  private static final int TXNS = 50;

  /**
   * Every nth object is the size of a Pod, where n is this number. The rest are the size of a
   * node's Lease.
   */
  private static final int POD_SHARE = 8;

  private static final ByteString POD = ByteString.copyFrom(new byte[8 << 10]);
  private static final ByteString LEASE = ByteString.copyFrom(new byte[450]);

  private WarmupObjects() {}

  /** Returns the key of the stored object with the given number. */
  static ByteString stored(int number) {
    return PREFIX.concat(ByteString.copyFromUtf8("stored/" + number));
  }

  static PutRequest put(ByteString key, int number) {
    return PutRequest.newBuilder()
        .setKey(key)
        .setValue(number % POD_SHARE == 0 ? POD : LEASE)
        .build();
  }

  /** Populates the store. The only argument is a server's plaintext address. */
  public static void main(String[] args) {
    ManagedChannel channel =
        Grpc.newChannelBuilder(args[0], InsecureChannelCredentials.create()).build();
    for (int first = 0; first < TXNS * TXN_PUTS; first += TXN_PUTS) {
      TxnRequest.Builder txn = TxnRequest.newBuilder();
      for (int number = first; number < first + TXN_PUTS; number++) {
        txn.addSuccess(RequestOp.newBuilder().setRequestPut(put(stored(number), number)));
      }
      var _ = KVGrpc.newBlockingStub(channel).txn(txn.build());
    }
    var _ = channel.shutdownNow();
  }
}
