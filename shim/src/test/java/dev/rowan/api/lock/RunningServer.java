package dev.rowan.api.lock;

import static org.awaitility.Awaitility.await;

import com.google.protobuf.ByteString;
import dev.rowan.embed.EmbeddedRowan;
import dev.rowan.proto.etcdserverpb.KVGrpc;
import dev.rowan.proto.etcdserverpb.LeaseGrantRequest;
import dev.rowan.proto.etcdserverpb.LeaseGrpc;
import dev.rowan.proto.etcdserverpb.RangeRequest;
import io.grpc.Channel;
import io.grpc.ManagedChannel;
import io.grpc.netty.NettyChannelBuilder;
import java.net.URI;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;

/** A complete server backed by an empty SQLite file, together with a client channel to it. */
final class RunningServer implements AutoCloseable {
  static final Duration RESPONSE_TIMEOUT = Duration.ofSeconds(30);

  private final EmbeddedRowan server;
  private final ManagedChannel channel;

  RunningServer(Path directory) throws Exception {
    List<String> flags =
        List.of(
            "--data-dir=" + directory.resolve("data"),
            "--listen-client-urls=http://127.0.0.1:0",
            "--unsafe-no-fsync",
            "--bcrypt-cost=4");
    server = EmbeddedRowan.start(flags.toArray(String[]::new));
    URI url = server.clientUrl();
    channel = NettyChannelBuilder.forAddress(url.getHost(), url.getPort()).usePlaintext().build();
  }

  Channel channel() {
    return channel;
  }

  void stop() {
    server.close();
  }

  /** Grants leases with the given ids. */
  void grant(long ttlSeconds, long... leaseIds) {
    for (long leaseId : leaseIds) {
      var grant = LeaseGrantRequest.newBuilder().setID(leaseId).setTTL(ttlSeconds).build();
      var _ = LeaseGrpc.newBlockingStub(channel).leaseGrant(grant);
    }
  }

  /** Waits until the store contains exactly the given keys. */
  void awaitKeys(String... keys) {
    ByteString all = ByteString.copyFrom(new byte[1]);
    var range = RangeRequest.newBuilder().setKey(all).setRangeEnd(all).setKeysOnly(true).build();
    await()
        .atMost(RESPONSE_TIMEOUT)
        .until(
            () ->
                KVGrpc.newBlockingStub(channel).range(range).getKvsList().stream()
                    .map(key -> key.getKey().toStringUtf8())
                    .toList(),
            List.of(keys)::equals);
  }

  @Override
  public void close() {
    channel.shutdownNow();
    server.close();
  }
}
