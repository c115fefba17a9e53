package dev.rowan.api.http;

import static java.util.Objects.requireNonNull;

import com.google.gson.JsonObject;
import dev.rowan.api.access.ForwardedCredentials;
import dev.rowan.base.etcd.StartException;
import dev.rowan.base.memory.MemoryPool;
import dev.rowan.net.grpc.CallTracers;
import dev.rowan.net.grpc.LocalChannel;
import dev.rowan.proto.etcdserverpb.LeaseGrantRequest;
import dev.rowan.proto.etcdserverpb.LeaseGrantResponse;
import dev.rowan.proto.etcdserverpb.LeaseGrpc;
import dev.rowan.proto.etcdserverpb.LeaseKeepAliveRequest;
import dev.rowan.proto.etcdserverpb.LeaseKeepAliveResponse;
import dev.rowan.store.index.KeyIndex;
import dev.rowan.store.request.LinearizableRead;
import dev.rowan.telemetry.metrics.HealthMetrics;
import dev.rowan.telemetry.metrics.Metrics;
import io.grpc.stub.ServerCallStreamObserver;
import io.grpc.stub.StreamObserver;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelOutboundHandlerAdapter;
import io.netty.channel.ChannelPromise;
import io.netty.channel.embedded.EmbeddedChannel;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.Queue;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * An HTTP connection without a socket. Everything runs on the test's thread, and the clock only
 * advances in {@link #advanceTime}.
 */
final class EmbeddedHttp implements AutoCloseable {
  static final int MESSAGE_BYTES_MAX = 100_000;

  /** The time limit for receiving one complete message of a stream. */
  static final Duration MESSAGE_TIME_MAX = Duration.ofSeconds(20);

  /**
   * The pending linearizable reads. A request for /readyz/linearizable_read gets no response until
   * the test runs the corresponding read.
   */
  final Queue<LinearizableRead> reads = new ArrayDeque<>();

  /** The tasks that the connection submitted to other threads. The test runs them explicitly. */
  final Queue<Runnable> backgroundTasks = new ArrayDeque<>();

  final Leases leases = new Leases();
  final EmbeddedChannel channel = new EmbeddedChannel();
  private final Sent sent = new Sent();
  private final LocalChannel services;

  EmbeddedHttp() throws StartException {
    services =
        LocalChannel.open(
            List.of(leases.bindService()),
            MESSAGE_BYTES_MAX,
            CallTracers.none(),
            new ForwardedCredentials());
    var gateway =
        new Gateway(
            services.channel(),
            MESSAGE_BYTES_MAX,
            MemoryPool.ofProcess(),
            backgroundTasks::add,
            MESSAGE_TIME_MAX);
    var metrics = new Metrics("test").registry();
    var health =
        new Health(
            reads::add,
            new KeyIndex()::view,
            List::of,
            new SettableLeadership(),
            new HealthMetrics(metrics));
    var pages =
        new Pages(
            health,
            metrics,
            backgroundTasks::add,
            () -> new Pages.Versions("3.7.3", "3.7.0", "3.7.0"),
            JsonObject::new);
    channel.freezeTime();
    channel.pipeline().addLast(sent);
    new HttpPipeline(
            Site.forClients(
                pages,
                gateway,
                null,
                new HttpOrigins(Set.of("*"), Set.of("*"), Set.of(), () -> false)))
        .serve(channel.pipeline());
  }

  /** Sends a string and returns the server's output since the last read. */
  String send(String text) {
    channel.writeInbound(Unpooled.copiedBuffer(text, StandardCharsets.ISO_8859_1));
    return received();
  }

  /** Sends one chunk of a chunked request body. */
  String chunk(String text) {
    return send(Integer.toHexString(text.length()) + "\r\n" + text + "\r\n");
  }

  /** Returns the server's output since the last read. */
  String received() {
    channel.runPendingTasks();
    String text = sent.text.toString();
    sent.text.setLength(0);
    return text;
  }

  /** Makes the simulated client resume or stop reading the server's output. */
  void clientReads(boolean reads) {
    channel.unsafe().outboundBuffer().setUserDefinedWritability(1, reads);
  }

  /** Advances the clock and runs the tasks that have become due. */
  EmbeddedHttp advanceTime(Duration time) {
    channel.advanceTimeBy(time.toNanos(), TimeUnit.NANOSECONDS);
    channel.runPendingTasks();
    return this;
  }

  boolean isOpen() {
    channel.runPendingTasks();
    return channel.isOpen();
  }

  /**
   * Captures writes before they reach the embedded channel. Unlike a real event loop, that channel
   * would run pending tasks in the middle of a write.
   */
  private static final class Sent extends ChannelOutboundHandlerAdapter {
    private final StringBuilder text = new StringBuilder();
    private final Queue<ChannelPromise> written = new ArrayDeque<>();

    @Override
    public void write(ChannelHandlerContext ctx, Object message, ChannelPromise promise) {
      ByteBuf bytes = (ByteBuf) message;
      text.append(bytes.toString(StandardCharsets.ISO_8859_1));
      bytes.release();
      written.add(promise);
    }

    @Override
    public void flush(ChannelHandlerContext ctx) {
      for (ChannelPromise next = written.poll(); next != null; next = written.poll()) {
        next.trySuccess();
      }
    }

    @Override
    public void read(ChannelHandlerContext ctx) {}
  }

  @Override
  public void close() {
    channel.finishAndReleaseAll();
    services.close();
  }

  /**
   * A fake lease service that records the calls it receives. Only keepalives get an automatic
   * response.
   */
  static final class Leases extends LeaseGrpc.LeaseImplBase {
    final Queue<StreamObserver<LeaseGrantResponse>> grants = new ArrayDeque<>();
    final List<Long> received = new ArrayList<>();

    /**
     * Whether the service accepts keepalives as they arrive. If false, the test must ask for each
     * one through gRPC's flow control.
     */
    boolean autoRequest = true;

    boolean ended;
    boolean cancelled;
    private @Nullable ServerCallStreamObserver<LeaseKeepAliveResponse> keepAlives;

    /** Returns the most recent keepalive stream. */
    ServerCallStreamObserver<LeaseKeepAliveResponse> keepAlives() {
      return requireNonNull(keepAlives);
    }

    @Override
    public void leaseGrant(LeaseGrantRequest request, StreamObserver<LeaseGrantResponse> reply) {
      received.add(request.getID());
      ((ServerCallStreamObserver<LeaseGrantResponse>) reply)
          .setOnCancelHandler(() -> cancelled = true);
      grants.add(reply);
    }

    void grant(long id) {
      StreamObserver<LeaseGrantResponse> reply = grants.remove();
      reply.onNext(LeaseGrantResponse.newBuilder().setID(id).build());
      reply.onCompleted();
    }

    @Override
    public StreamObserver<LeaseKeepAliveRequest> leaseKeepAlive(
        StreamObserver<LeaseKeepAliveResponse> reply) {
      var call = (ServerCallStreamObserver<LeaseKeepAliveResponse>) reply;
      call.setOnCancelHandler(() -> cancelled = true);
      if (!autoRequest) {
        call.disableAutoRequest();
      }
      keepAlives = call;
      return new StreamObserver<>() {
        @Override
        public void onNext(LeaseKeepAliveRequest request) {
          received.add(request.getID());
          reply.onNext(LeaseKeepAliveResponse.newBuilder().setID(request.getID()).build());
        }

        @Override
        public void onError(Throwable t) {}

        @Override
        public void onCompleted() {
          ended = true;
        }
      };
    }
  }
}
