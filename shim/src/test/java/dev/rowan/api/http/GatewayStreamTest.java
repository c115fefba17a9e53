package dev.rowan.api.http;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.gson.JsonObject;
import dev.rowan.api.access.ForwardedCredentials;
import dev.rowan.base.memory.MemoryPool;
import dev.rowan.net.grpc.CallTracers;
import dev.rowan.net.grpc.ClientPort;
import dev.rowan.net.grpc.EventLoops;
import dev.rowan.net.grpc.LocalChannel;
import dev.rowan.proto.etcdserverpb.LeaseGrpc;
import dev.rowan.proto.etcdserverpb.LeaseKeepAliveRequest;
import dev.rowan.proto.etcdserverpb.LeaseKeepAliveResponse;
import dev.rowan.store.index.KeyIndex;
import dev.rowan.store.request.LinearizableRead;
import dev.rowan.telemetry.metrics.HealthMetrics;
import dev.rowan.telemetry.metrics.Metrics;
import io.grpc.stub.StreamObserver;
import java.net.InetSocketAddress;
import java.net.URI;
import java.time.Duration;
import java.util.List;
import java.util.Set;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/**
 * Tests streams with incomplete or delayed messages, using a real socket and a short time limit.
 */
class GatewayStreamTest {
  private static final Duration TIME = Duration.ofMillis(300);

  private final ExecutorService threads = Executors.newVirtualThreadPerTaskExecutor();
  private final EventLoops loops = EventLoops.open();
  private LocalChannel channel;
  private ClientPort port;
  private InetSocketAddress address;

  @BeforeEach
  void open() throws Exception {
    channel =
        LocalChannel.open(
            List.of(new Echo().bindService()),
            1_000,
            CallTracers.none(),
            new ForwardedCredentials());
    Gateway gateway = new Gateway(channel.channel(), 1_000, MemoryPool.ofProcess(), threads, TIME);
    var access = new HttpOrigins(Set.of("*"), Set.of("*"), Set.of(), () -> false);
    var health =
        new Health(
            LinearizableRead::run,
            new KeyIndex()::view,
            List::of,
            new SettableLeadership(),
            new HealthMetrics(new Metrics("test").registry()));
    var pages =
        new Pages(
            health,
            new Metrics("test").registry(),
            threads,
            () -> new Pages.Versions("3.7.3", "3.7.0", "3.7.0"),
            JsonObject::new);
    port = HttpPort.open(loops);
    address =
        HttpPort.serve(
            port,
            URI.create("http://127.0.0.1:0"),
            new HttpPipeline(Site.forClients(pages, gateway, null, access)));
  }

  @AfterEach
  void close() {
    port.stop(Duration.ZERO, () -> {});
    channel.close();
    threads.shutdownNow();
    loops.close();
  }

  @Test
  void streamFailsWhenIncompleteMessageTimesOut() throws Exception {
    assertIncompleteMessageTimesOut();
  }

  private void assertIncompleteMessageTimesOut() throws Exception {
    try (var connection = new RawConnection(address)) {
      connection.send(
          "POST /v3/lease/keepalive HTTP/1.1\r\nHost: a\r\nTransfer-Encoding: chunked\r\n\r\n");
      connection.send(chunk("{\"ID\":7}")).readUntil("\"ID\":\"7\"}}\n\r\n");
      connection.send(chunk("{\"ID\":"));

      assertThat(connection.readUntil("0\r\n\r\n")).contains("\"code\":4");
    }
  }

  @Test
  void streamDoesNotTimeOutWhileIdleBetweenMessages() throws Exception {
    try (var connection = new RawConnection(address)) {
      connection.send(
          "POST /v3/lease/keepalive HTTP/1.1\r\nHost: a\r\nTransfer-Encoding: chunked\r\n\r\n");
      connection.send(chunk("{\"ID\":")).send(chunk("7}")).readUntil("\"ID\":\"7\"}}\n\r\n");
      // To be sure that the time limit has elapsed, wait until a stream on another connection times
      // out.
      assertIncompleteMessageTimesOut();

      connection.send(chunk("{\"ID\":8}")).readUntil("\"ID\":\"8\"}}\n\r\n");
    }
  }

  private static String chunk(String text) {
    return Integer.toHexString(text.length()) + "\r\n" + text + "\r\n";
  }

  private static final class Echo extends LeaseGrpc.LeaseImplBase {
    @Override
    public StreamObserver<LeaseKeepAliveRequest> leaseKeepAlive(
        StreamObserver<LeaseKeepAliveResponse> reply) {
      return new StreamObserver<>() {
        @Override
        public void onNext(LeaseKeepAliveRequest request) {
          reply.onNext(LeaseKeepAliveResponse.newBuilder().setID(request.getID()).build());
        }

        @Override
        public void onError(Throwable t) {}

        @Override
        public void onCompleted() {
          reply.onCompleted();
        }
      };
    }
  }
}
