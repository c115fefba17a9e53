package dev.rowan.api.http;

import dev.rowan.base.etcd.EtcdError;
import dev.rowan.base.memory.MemoryPool;
import dev.rowan.net.grpc.EventLoops;
import dev.rowan.raft.RaftConfig.Listener;
import io.grpc.CallOptions;
import io.grpc.Channel;
import io.grpc.ClientCall;
import io.grpc.ForwardingClientCall.SimpleForwardingClientCall;
import io.grpc.ForwardingClientCallListener.SimpleForwardingClientCallListener;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.Status;
import io.netty.bootstrap.ServerBootstrap;
import io.netty.channel.ChannelFuture;
import io.netty.channel.ChannelInitializer;
import io.netty.channel.socket.SocketChannel;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.URI;
import java.util.Set;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Serves a read-only console on 127.0.0.1 for browsing a remote server. Access is restricted to a
 * single browser. Thread-safe.
 */
public final class LoopbackConsole implements AutoCloseable {
  private static final String HOST = "127.0.0.1";

  /**
   * The maximum size of a request, in bytes. The largest requests contain lists of keys to exclude.
   */
  private static final int MESSAGE_BYTES_MAX = 2 << 20;

  /** The methods that the console may call. Apart from logging in, they are all read-only. */
  private static final Set<String> READS =
      Set.of(
          "rowanpb.History/Range",
          "rowanpb.History/Changes",
          "rowanpb.History/Manifests",
          "rowanpb.History/Resources",
          "rowanpb.History/Activity",
          "rowanpb.Diagnostics/Status",
          "etcdserverpb.KV/Range",
          "etcdserverpb.Watch/Watch",
          "etcdserverpb.Maintenance/Status",
          "etcdserverpb.Auth/Authenticate",
          "etcdserverpb.Auth/UserGet",
          "etcdserverpb.Auth/RoleGet");

  private final EventLoops loops;
  private final URI address;

  private LoopbackConsole(EventLoops loops, URI address) {
    this.loops = loops;
    this.address = address;
  }

  /**
   * Starts serving the console.
   *
   * @param port the port to listen on, or 0 to pick a free port
   * @param server supplies the channel for each call
   * @throws IOException if the port is already in use
   */
  public static LoopbackConsole open(int port, Supplier<Channel> server) throws IOException {
    BrowserSession browser = new BrowserSession();
    Gateway gateway =
        new Gateway(new Reads(server), MESSAGE_BYTES_MAX, MemoryPool.ofProcess(), Runnable::run);
    HttpOrigins access =
        new HttpOrigins(Set.of(), Set.of(HOST, "localhost"), Set.of(), () -> false);
    HttpPipeline pipeline = new HttpPipeline(Site.forBrowserSession(browser, gateway, access));
    EventLoops loops = EventLoops.open();
    ChannelFuture bound =
        new ServerBootstrap()
            .group(loops.acceptor(), loops.group())
            .channelFactory(() -> loops.newServer(false))
            .childHandler(
                new ChannelInitializer<SocketChannel>() {
                  @Override
                  protected void initChannel(SocketChannel connection) {
                    pipeline.serve(connection.pipeline());
                  }
                })
            .bind(new InetSocketAddress(InetAddress.ofLiteral(HOST), port))
            .awaitUninterruptibly();
    if (!bound.isSuccess()) {
      loops.close();
      throw new IOException(bound.cause().getMessage(), bound.cause());
    }
    int chosen = ((InetSocketAddress) bound.channel().localAddress()).getPort();
    return new LoopbackConsole(
        loops, URI.create("http://" + HOST + ":" + chosen + browser.loginPath()));
  }

  /** Returns the console's URL, including the one-time token. */
  public URI address() {
    return address;
  }

  @Override
  public void close() {
    loops.close();
  }

  /** A channel that forwards reads and rejects all other calls. */
  private static final class Reads extends Channel {
    private final Supplier<Channel> server;

    Reads(Supplier<Channel> server) {
      this.server = server;
    }

    @Override
    public <Q, R> ClientCall<Q, R> newCall(MethodDescriptor<Q, R> method, CallOptions options) {
      return READS.contains(method.getFullMethodName())
          ? new Forwarded<>(server.get().newCall(method, options))
          : new Refused<>();
    }

    @Override
    public String authority() {
      return server.get().authority();
    }
  }

  /** Replaces gRPC's own words for a failed connection, such as "io exception". */
  private static final class Forwarded<Q, R> extends SimpleForwardingClientCall<Q, R> {
    Forwarded(ClientCall<Q, R> call) {
      super(call);
    }

    @Override
    public void start(Listener<R> listener, Metadata headers) {
      super.start(
          new SimpleForwardingClientCallListener<>(listener) {
            @Override
            public void onClose(Status status, Metadata trailers) {
              boolean failed =
                  status.getCode() == Status.Code.UNAVAILABLE
                      && Stream.of(EtcdError.values())
                          .noneMatch(error -> error.text().equals(status.getDescription()));
              super.onClose(
                  failed ? status.withDescription("The server is not responding.") : status,
                  trailers);
            }
          },
          headers);
    }
  }

  private static final class Refused<Q, R> extends ClientCall<Q, R> {
    @Override
    public void start(Listener<R> listener, Metadata headers) {
      listener.onClose(
          Status.PERMISSION_DENIED.withDescription("rowan: this console is read-only"),
          new Metadata());
    }

    @Override
    public void request(int messages) {}

    @Override
    public void cancel(@Nullable String message, @Nullable Throwable cause) {}

    @Override
    public void halfClose() {}

    @Override
    public void sendMessage(Q message) {}
  }
}
