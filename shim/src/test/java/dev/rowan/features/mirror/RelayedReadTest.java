package dev.rowan.features.mirror;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowable;

import com.google.protobuf.ByteString;
import dev.rowan.base.etcd.Replies;
import dev.rowan.base.memory.Pools;
import dev.rowan.base.memory.ResponseQueue;
import dev.rowan.proto.etcdserverpb.KVGrpc;
import dev.rowan.proto.etcdserverpb.RangeRequest;
import dev.rowan.proto.etcdserverpb.RangeResponse;
import io.grpc.ManagedChannel;
import io.grpc.Server;
import io.grpc.Status;
import io.grpc.netty.NettyChannelBuilder;
import io.grpc.netty.NettyServerBuilder;
import io.grpc.stub.StreamObserver;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/**
 * Uses a network transport, because a response's size is taken from the text of the transport's
 * error, which a new version of gRPC could change.
 */
class RelayedReadTest {
  private final ResponseQueue memory = Pools.of(64, 2).responses();
  private final int memoryBytes = (int) memory.bytesMax();
  private Server source;
  private ManagedChannel channel;

  /** Responds with a value whose size is the request's limit. */
  private static final class Values extends KVGrpc.KVImplBase {
    @Override
    public void range(RangeRequest request, StreamObserver<RangeResponse> reply) {
      RangeResponse.Builder response = RangeResponse.newBuilder();
      response.addKvsBuilder().setValue(ByteString.copyFrom(new byte[(int) request.getLimit()]));
      Replies.respond(reply, response.build());
    }
  }

  @BeforeEach
  void connect() throws IOException {
    source =
        NettyServerBuilder.forAddress(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0))
            .addService(new Values())
            .build()
            .start();
    channel =
        NettyChannelBuilder.forAddress(source.getListenSockets().getFirst()).usePlaintext().build();
  }

  @AfterEach
  void close() {
    channel.shutdownNow();
    source.shutdownNow();
  }

  private int attempt(RelayedRead read, int valueBytes) {
    return KVGrpc.newBlockingStub(channel)
        .withMaxInboundMessageSize((int) read.responseBytesMax())
        .range(RangeRequest.newBuilder().setLimit(valueBytes).build())
        .getKvs(0)
        .getValue()
        .size();
  }

  private RelayedRead rejectedOnce(int valueBytes) {
    var read = new RelayedRead(memory);
    assertThat(read.recordSize(catchThrowable(() -> attempt(read, valueBytes)))).isTrue();
    return read;
  }

  @Test
  void largeReadIsRepeatedOnceAnotherHasReleasedItsMemory() {
    int valueBytes = memoryBytes / 3;
    RelayedRead first = rejectedOnce(valueBytes);
    RelayedRead second = rejectedOnce(valueBytes);

    assertThat(first.tryReserve()).isTrue();
    assertThat(second.tryReserve()).isFalse();
    assertThat(second.release()).isFalse();
    assertThat(first.release()).isTrue();

    assertThat(second.tryReserve()).isTrue();
    assertThat(attempt(second, valueBytes)).isEqualTo(valueBytes);
  }

  @Test
  void responseLargerThanAllMemoryIsRefused() {
    assertThat(rejectedOnce(memoryBytes).checkSize().getCode())
        .isEqualTo(Status.Code.RESOURCE_EXHAUSTED);
  }
}
