package dev.rowan.api.lock;

import com.google.protobuf.ByteString;
import dev.rowan.proto.etcdserverpb.DeleteRangeRequest;
import dev.rowan.proto.etcdserverpb.RangeRequest;
import dev.rowan.proto.etcdserverpb.RequestOp;
import dev.rowan.proto.v3lockpb.LockGrpc;
import dev.rowan.proto.v3lockpb.LockRequest;
import dev.rowan.proto.v3lockpb.LockResponse;
import dev.rowan.proto.v3lockpb.UnlockRequest;
import dev.rowan.proto.v3lockpb.UnlockResponse;
import io.grpc.Channel;
import io.grpc.StatusException;
import io.grpc.stub.StreamObserver;

/**
 * The Lock service (LK-1, LK-2). The owner of the oldest key under a lock's name holds the lock.
 */
public final class LockService extends LockGrpc.LockImplBase {
  private final Channel channel;

  /** Creates the service on top of a channel to the KV, Lease and Watch services. */
  public LockService(Channel channel) {
    this.channel = channel;
  }

  @Override
  public void lock(LockRequest request, StreamObserver<LockResponse> reply) {
    BlockingClient.start(channel, reply, client -> reply.onNext(lock(client, request)));
  }

  private static LockResponse lock(BlockingClient client, LockRequest request)
      throws StatusException, InterruptedException {
    ByteString name = request.getName();
    try (var contender = new Contender(client, name, client.lease(request.getLease()))) {
      // The contenders are counted in the same transaction, so that acquiring a free lock takes
      // only one request.
      var count = RequestOp.newBuilder().setRequestRange(Contender.keys(name).setCountOnly(true));
      var entry = contender.createKey(ByteString.EMPTY, count.build());
      ByteString key = contender.key().getKey();
      var header = entry.getHeader();
      if (entry.getResponses(1).getResponseRange().getCount() > 1) {
        contender.awaitTurn();
        var own = client.kv().range(RangeRequest.newBuilder().setKey(key).build());
        if (own.getKvsCount() == 0) {
          throw BlockingClient.error("mutex: session is expired");
        }
        header = own.getHeader();
      }
      contender.win();
      return LockResponse.newBuilder().setHeader(header).setKey(key).build();
    }
  }

  @Override
  public void unlock(UnlockRequest request, StreamObserver<UnlockResponse> reply) {
    BlockingClient.start(
        channel,
        reply,
        client -> {
          var delete = DeleteRangeRequest.newBuilder().setKey(request.getKey()).build();
          var deleted = client.kv().deleteRange(delete);
          reply.onNext(UnlockResponse.newBuilder().setHeader(deleted.getHeader()).build());
        });
  }
}
