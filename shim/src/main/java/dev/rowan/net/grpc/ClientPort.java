package dev.rowan.net.grpc;

import dev.rowan.base.etcd.StartException;
import io.grpc.ForwardingServerCall.SimpleForwardingServerCall;
import io.grpc.Metadata;
import io.grpc.Server;
import io.grpc.ServerCall;
import io.grpc.ServerCallHandler;
import io.grpc.ServerInterceptor;
import io.grpc.ServerInterceptors;
import io.grpc.ServerServiceDefinition;
import io.grpc.ServerStreamTracer;
import io.grpc.Status;
import io.grpc.netty.InternalNettyServerBuilder;
import io.grpc.netty.NettyServerBuilder;
import io.grpc.protobuf.services.HealthStatusManager;
import io.netty.bootstrap.ServerBootstrap;
import io.netty.channel.Channel;
import io.netty.channel.ChannelFuture;
import io.netty.channel.ChannelInitializer;
import io.netty.channel.ServerChannel;
import java.io.IOException;
import java.net.URI;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * The port that clients connect to, with gRPC and HTTP/1.1 on one or several addresses. Calls run
 * on the event loops, so services must not block. Safe for any thread.
 */
public final class ClientPort implements AutoCloseable {
  /**
   * Bytes that a stream and a connection may send ahead. gRPC's default of 64 KiB slows large pages
   * down.
   */
  private static final int FLOW_CONTROL_WINDOW_BYTES = 1024 * 1024;

  /** Bytes of a call's metadata: gRPC's default of 8 KiB, and as much again for long tokens. */
  private static final int METADATA_BYTES_MAX = 16 * 1024;

  /** Calls that a connection may start and cancel within {@link #RESETS_SECONDS}. */
  private static final int RESETS_MAX = 10_000;

  private static final int RESETS_SECONDS = 10;

  /** Time until a new connection's protocol must be known, TLS handshake included. */
  public static final Duration BEGIN_MAX = Duration.ofSeconds(10);

  private static final int CUT_TIMEOUT_SECONDS = 2;

  private final PortConfig config;
  private final EventLoops loops;
  private final HttpConnections http;
  private final List<HttpConnections> httpElsewhere = new ArrayList<>();
  private final HealthStatusManager health = new HealthStatusManager();
  private final CallTracers tracers;
  private final ServedMethods methods = new ServedMethods();
  private final HeldConnections held = new HeldConnections();
  private final ConnectionLimit connections = ConnectionLimit.ofProcess();
  private final ConnectionMemory.Limit memory = ConnectionMemory.Limit.ofProcess();
  private final List<Server> servers = new ArrayList<>();
  private final List<HttpListener> httpListeners = new ArrayList<>();
  private final List<ListenAddress> sockets = new ArrayList<>();
  private final List<URI> urls = new ArrayList<>();
  private final List<URI> httpUrls = new ArrayList<>();

  private volatile boolean stopped;

  /** Event that tells an HTTP connection to close once its current request is answered. */
  public record Drain() {}

  /**
   * Creates a port that does not listen yet.
   *
   * @param http serves what is not gRPC
   */
  public ClientPort(PortConfig config, EventLoops loops, CallTracers tracers, HttpHandlers http) {
    this.config = config;
    this.loops = loops;
    this.tracers = tracers;
    this.http = new HttpConnections(http);
  }

  /**
   * Listens on the port's addresses. HTTP is served at once. gRPC clients wait until {@link
   * #begin}. Called once.
   *
   * @throws StartException naming the URL on which the port cannot listen. It then listens on none.
   */
  public void listen() throws StartException {
    try {
      List<ServerStreamTracer.Factory> calls = tracers.factories();
      for (ListenAddress address : ListenAddress.of(config.listen())) {
        listen(address, calls);
      }
      for (ListenAddress address : ListenAddress.of(config.http())) {
        httpUrls.addAll(listenHttp(address, http));
      }
    } catch (StartException e) {
      close();
      throw e;
    }
  }

  /** Starts a gRPC server for one address, because each address allows its own protocols. */
  private void listen(ListenAddress address, List<ServerStreamTracer.Factory> calls)
      throws StartException {
    checkUnix(address);
    NettyServerBuilder builder = NettyServerBuilder.forAddress(loops.bindAddress(address));
    limit(builder, config.limits());
    keepAlive(builder, config.keepalive());
    var setup = setup(address, config.http().isEmpty() ? http : null);
    builder
        .bossEventLoopGroup(loops.acceptor())
        .workerEventLoopGroup(loops.group())
        .channelFactory(socket(address)::get)
        .directExecutor()
        .protocolNegotiator(new Negotiator(setup, memory, config.limits().messageBytesMax()))
        .intercept(new ClientVersionCheck())
        .intercept(new ResponseGuard())
        .fallbackHandlerRegistry(methods);
    calls.forEach(builder::addStreamTracerFactory);
    InternalNettyServerBuilder.setStatsEnabled(builder, false);
    InternalNettyServerBuilder.setTracingEnabled(builder, false);
    Server server = builder.build();
    try {
      server.start();
    } catch (IOException e) {
      throw address.cannotListen(e);
    }
    servers.add(server);
    listened(address);
    urls.addAll(address.bound(server.getListenSockets().getFirst()));
  }

  /** Starts to serve gRPC, beginning with the clients that wait. Called once. */
  public void begin(List<ServerServiceDefinition> services) {
    List<ServerServiceDefinition> all = new ArrayList<>(services);
    all.add(ServerInterceptors.intercept(health.getHealthService(), new HealthRejections()));
    tracers.expect(all);
    methods.serve(all);
    held.release();
  }

  /**
   * Serves only HTTP, at further addresses and with the same TLS files and limits, until the port
   * stops. Must not run at the same time as {@link #stop}.
   *
   * @return the URLs with their actual ports
   * @throws StartException naming the URL on which the port cannot listen
   */
  public List<URI> serve(List<URI> elsewhere, HttpHandlers handlers) throws StartException {
    var served = new HttpConnections(handlers);
    httpElsewhere.add(served);
    List<URI> bound = new ArrayList<>();
    for (ListenAddress address : ListenAddress.of(elsewhere)) {
      bound.addAll(listenHttp(address, served));
    }
    return bound;
  }

  private List<URI> listenHttp(ListenAddress address, HttpConnections served)
      throws StartException {
    checkUnix(address);
    var listener = HttpListener.open(address, loops, socket(address), setup(address, served));
    httpListeners.add(listener);
    listened(address);
    return listener.urls();
  }

  private static void checkUnix(ListenAddress address) throws StartException {
    if (address.unix()) {
      UnixSocket.removeStale(address);
    }
  }

  private void listened(ListenAddress address) throws StartException {
    if (address.unix()) {
      sockets.add(address);
      UnixSocket.restrict(address);
    }
  }

  private Supplier<ServerChannel> socket(ListenAddress address) {
    return () -> {
      ServerChannel socket = loops.newServer(address.unix());
      socket.pipeline().addLast(connections);
      return socket;
    };
  }

  private ConnectionSetup setup(ListenAddress address, @Nullable HttpConnections served) {
    return new ConnectionSetup(
        address.plain(), address.tls() ? config.tls() : null, held, served, config.beginMax());
  }

  private static void limit(NettyServerBuilder builder, Limits limits) {
    builder
        .maxInboundMessageSize(limits.messageBytesMax())
        .maxConcurrentCallsPerConnection(limits.streamsMax())
        .maxInboundMetadataSize(METADATA_BYTES_MAX)
        .maxRstFramesPerWindow(RESETS_MAX, RESETS_SECONDS)
        .flowControlWindow(FLOW_CONTROL_WINDOW_BYTES);
  }

  /**
   * Allows pings on connections without a call. kube-apiserver sends them, and would otherwise lose
   * its watches.
   */
  private static void keepAlive(NettyServerBuilder builder, Keepalive keepalive) {
    boolean pings = keepalive.interval().isPositive() && keepalive.timeout().isPositive();
    builder
        .permitKeepAliveTime(keepalive.minTime().toNanos(), TimeUnit.NANOSECONDS)
        .permitKeepAliveWithoutCalls(true)
        .keepAliveTime(
            pings ? keepalive.interval().toNanos() : Long.MAX_VALUE, TimeUnit.NANOSECONDS);
    if (pings) {
      builder.keepAliveTimeout(keepalive.timeout().toNanos(), TimeUnit.NANOSECONDS);
    }
  }

  /** The URLs that serve gRPC, with their actual ports. */
  public List<URI> urls() {
    return List.copyOf(urls);
  }

  /** The URLs that serve only HTTP, with their actual ports. */
  public List<URI> httpUrls() {
    return List.copyOf(httpUrls);
  }

  /**
   * Accepts no more connections and calls, waits for those that run, and cancels the rest.
   *
   * @param grace maximum time for running calls
   * @param endStreams ends streams that have no end of their own. Runs when no new call can start.
   */
  public void stop(Duration grace, Runnable endStreams) {
    long end = System.nanoTime() + grace.toNanos();
    stopped = true;
    health.enterTerminalState();
    servers.forEach(Server::shutdown);
    httpListeners.forEach(HttpListener::stop);
    sockets.forEach(UnixSocket::remove);
    http.end();
    httpElsewhere.forEach(HttpConnections::end);
    endStreams.run();
    try {
      for (Server server : servers) {
        server.awaitTermination(end - System.nanoTime(), TimeUnit.NANOSECONDS);
      }
      http.await(Duration.ofNanos(Math.max(0, end - System.nanoTime())));
      for (HttpConnections served : httpElsewhere) {
        served.await(Duration.ofNanos(Math.max(0, end - System.nanoTime())));
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
    cut();
  }

  /** Stops without waiting for running calls. Does nothing after {@link #stop}. */
  @Override
  public void close() {
    if (!stopped) {
      stop(Duration.ZERO, () -> {});
    }
  }

  private void cut() {
    http.cut();
    httpElsewhere.forEach(HttpConnections::cut);
    servers.forEach(Server::shutdownNow);
    try {
      for (Server server : servers) {
        server.awaitTermination(CUT_TIMEOUT_SECONDS, TimeUnit.SECONDS);
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }

  /** Answers health checks of unknown services with the error text of Go's library. */
  private static final class HealthRejections implements ServerInterceptor {
    @Override
    public <Q, A> ServerCall.Listener<Q> interceptCall(
        ServerCall<Q, A> call, Metadata headers, ServerCallHandler<Q, A> next) {
      return next.startCall(
          new SimpleForwardingServerCall<>(call) {
            @Override
            public void close(Status status, Metadata trailers) {
              boolean unknown = status.getCode() == Status.Code.NOT_FOUND;
              super.close(unknown ? status.withDescription("unknown service") : status, trailers);
            }
          },
          headers);
    }
  }

  /** An address that serves only HTTP. */
  private static final class HttpListener {
    private final ListenAddress address;
    private final Channel channel;

    private HttpListener(ListenAddress address, Channel channel) {
      this.address = address;
      this.channel = channel;
    }

    static HttpListener open(
        ListenAddress address,
        EventLoops loops,
        Supplier<ServerChannel> socket,
        ConnectionSetup setup)
        throws StartException {
      ChannelFuture bound =
          new ServerBootstrap()
              .group(loops.acceptor(), loops.group())
              .channelFactory(socket::get)
              .childHandler(
                  new ChannelInitializer<Channel>() {
                    @Override
                    protected void initChannel(Channel connection) {
                      connection.pipeline().addLast(setup.begin(null));
                    }
                  })
              .bind(loops.bindAddress(address))
              .awaitUninterruptibly();
      if (!bound.isSuccess()) {
        throw address.cannotListen(bound.cause());
      }
      return new HttpListener(address, bound.channel());
    }

    List<URI> urls() {
      return address.bound(channel.localAddress());
    }

    void stop() {
      channel.close().awaitUninterruptibly();
    }
  }
}
