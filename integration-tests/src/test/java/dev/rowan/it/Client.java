package dev.rowan.it;

import dev.rowan.proto.etcdserverpb.ClusterGrpc;
import dev.rowan.proto.etcdserverpb.KVGrpc;
import dev.rowan.proto.etcdserverpb.LeaseGrpc;
import dev.rowan.proto.etcdserverpb.MaintenanceGrpc;
import dev.rowan.proto.etcdserverpb.WatchGrpc;
import io.grpc.Channel;
import io.grpc.ManagedChannel;
import io.grpc.netty.NettyChannelBuilder;
import java.time.Duration;
import java.util.concurrent.TimeUnit;

/** A connection to a server, with a stub for each service. Thread-safe. */
public record Client(ManagedChannel channel) implements AutoCloseable {
  /** The deadline of each call. */
  public static final Duration CALL_TIMEOUT = Duration.ofSeconds(30);

  /** Creates a client for a server on this machine. The first call opens the connection. */
  public static Client connect(int port) {
    return new Client(
        NettyChannelBuilder.forAddress("127.0.0.1", port)
            .usePlaintext()
            .maxInboundMessageSize(Integer.MAX_VALUE)
            .build());
  }

  public KVGrpc.KVBlockingStub kv() {
    return KVGrpc.newBlockingStub(channel).withDeadlineAfter(CALL_TIMEOUT);
  }

  public LeaseGrpc.LeaseBlockingStub lease() {
    return LeaseGrpc.newBlockingStub(channel).withDeadlineAfter(CALL_TIMEOUT);
  }

  public ClusterGrpc.ClusterBlockingStub cluster() {
    return ClusterGrpc.newBlockingStub(channel).withDeadlineAfter(CALL_TIMEOUT);
  }

  public MaintenanceGrpc.MaintenanceBlockingStub maintenance() {
    return MaintenanceGrpc.newBlockingStub(channel).withDeadlineAfter(CALL_TIMEOUT);
  }

  /** Opens a Watch stream. */
  public WatchSession watch() {
    return watch(channel);
  }

  /** Opens a Watch stream on the given channel. */
  public static WatchSession watch(Channel channel) {
    return new WatchSession(StreamSession.open(channel, WatchGrpc.getWatchMethod()));
  }

  /** Opens a LeaseKeepAlive stream. */
  public LeaseSession keepAlive() {
    return keepAlive(channel);
  }

  /** Opens a LeaseKeepAlive stream on the given channel. */
  public static LeaseSession keepAlive(Channel channel) {
    return new LeaseSession(StreamSession.open(channel, LeaseGrpc.getLeaseKeepAliveMethod()));
  }

  @Override
  public void close() {
    channel.shutdownNow();
    try {
      channel.awaitTermination(5, TimeUnit.SECONDS);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }
}
