package dev.rowan.api.http;

import dev.rowan.net.grpc.EventLoops;
import io.grpc.CallOptions;
import io.grpc.Channel;
import io.grpc.ClientCall;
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
import org.jspecify.annotations.Nullable;

/** The console of a remote server on 127.0.0.1, for one browser and for reads only. Any thread. */
public final class LoopbackConsole implements AutoCloseable {
  private static final String HOST = "127.0.0.1";

  /** Bytes of a request. The largest ones list keys to leave out. */
  private static final int MESSAGE_BYTES_MAX = 2 << 20;

  /** The methods that change nothing, except for a login. */
  private static final Set<String> READS =
      Set.of(
          "rowanpb.History/Range",
          "rowanpb.History/Changes",
          "rowanpb.History/Manifests",
          "rowanpb.History/Resources",
          "rowanpb.History/Activity",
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
   * Starts to serve.
   *
   * @param port 0 picks a free one
   * @param server gives the channel for each call
   * @throws IOException if the port is taken
   */
  public static LoopbackConsole open(int port, Supplier<Channel> server) throws IOException {
    BrowserSession browser = new BrowserSession();
    Gateway gateway = new Gateway(new Reads(server), MESSAGE_BYTES_MAX, Runnable::run);
    HttpOrigins access = new HttpOrigins(Set.of(), Set.of(HOST, "localhost"), () -> false);
    HttpPipeline pipeline = new HttpPipeline(Site.behind(browser, gateway, access));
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
        loops, URI.create("http://" + HOST + ":" + chosen + browser.entrance()));
  }

  /** The address with the token. */
  public URI address() {
    return address;
  }

  @Override
  public void close() {
    loops.close();
  }

  /** Passes reads on, and refuses all other calls. */
  private static final class Reads extends Channel {
    private final Supplier<Channel> server;

    Reads(Supplier<Channel> server) {
      this.server = server;
    }

    @Override
    public <Q, R> ClientCall<Q, R> newCall(MethodDescriptor<Q, R> method, CallOptions options) {
      return READS.contains(method.getFullMethodName())
          ? server.get().newCall(method, options)
          : new Refused<>();
    }

    @Override
    public String authority() {
      return server.get().authority();
    }
  }

  private static final class Refused<Q, R> extends ClientCall<Q, R> {
    @Override
    public void start(Listener<R> listener, Metadata headers) {
      listener.onClose(
          Status.PERMISSION_DENIED.withDescription("rowan: this console only reads"),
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
