package dev.rowan.net.grpc;

import dev.rowan.base.etcd.StartException;
import dev.rowan.base.memory.MemoryPool;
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
 * The port that clients connect to, which serves gRPC and HTTP/1.1 on one or more addresses. Calls
 * run on the event loops, so services must not block. Thread-safe.
 */
public final class ClientPort implements AutoCloseable {
  /**
   * The flow control window for each stream and connection. gRPC's default of 64 KiB slows down
   * large pages of results.
   */
  private static final int FLOW_CONTROL_WINDOW_BYTES = 1024 * 1024;

  /**
   * The maximum size of a call's metadata: gRPC's default of 8 KiB, plus another 8 KiB for long
   * tokens.
   */
  private static final int METADATA_BYTES_MAX = 16 * 1024;

  /**
   * The maximum number of calls that a connection may start and cancel within {@link
   * #RESETS_SECONDS}.
   */
  private static final int RESETS_MAX = 10_000;

  private static final int RESETS_SECONDS = 10;

  /** The timeout for detecting a new connection's protocol, including the TLS handshake. */
  public static final Duration DETECTION_TIMEOUT = Duration.ofSeconds(10);

  private static final int FORCE_CLOSE_TIMEOUT_SECONDS = 2;

  private final PortConfig config;
  private final EventLoops loops;
  private final HttpConnections http;
  private final List<HttpConnections> additionalHttp = new ArrayList<>();
  private final HealthStatusManager health = new HealthStatusManager();
  private final CallTracers tracers;
  private final ServedMethods methods = new ServedMethods();
  private final HeldConnections held = new HeldConnections();
  private final ConnectionLimit connections;
  private final ConnectionCuts cuts;
  private final List<Server> servers = new ArrayList<>();
  private final List<HttpListener> httpListeners = new ArrayList<>();
  private final List<ListenAddress> sockets = new ArrayList<>();
  private final List<URI> urls = new ArrayList<>();
  private final List<URI> httpUrls = new ArrayList<>();

  private volatile boolean stopped;

  /** An event that tells an HTTP connection to close after responding to its current request. */
  public record Drain() {}

  /**
   * Creates a port that is not listening yet.
   *
   * @param http the handlers for all requests other than gRPC
   */
  public ClientPort(
      PortConfig config,
      EventLoops loops,
      CallTracers tracers,
      HttpHandlers http,
      MemoryPool pool) {
    this.cuts = new ConnectionCuts(pool);
    this.connections = ConnectionLimit.ofProcess(pool);
    this.config = config;
    this.loops = loops;
    this.tracers = tracers;
    this.http = new HttpConnections(http);
  }

  /**
   * Starts listening on the port's addresses. HTTP is served immediately, while gRPC clients wait
   * until {@link #begin} is called. Must be called only once.
   *
   * @throws StartException if the port cannot listen on a URL; the message includes that URL. In
   *     that case the port doesn't listen on any address.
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

  /**
   * Starts a gRPC server for one address. Each address needs its own server because addresses may
   * allow different protocols.
   */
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
        .protocolNegotiator(new Negotiator(setup, cuts, config.limits().messageBytesMax()))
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
    registerUnixSocket(address);
    urls.addAll(address.bound(server.getListenSockets().getFirst()));
  }

  /**
   * Starts serving gRPC, including to the clients that are already waiting. Must be called only
   * once.
   */
  public void begin(List<ServerServiceDefinition> services) {
    List<ServerServiceDefinition> all = new ArrayList<>(services);
    all.add(ServerInterceptors.intercept(health.getHealthService(), new HealthRejections()));
    tracers.expect(all);
    methods.serve(all);
    held.release();
  }

  /**
   * Serves HTTP (but not gRPC) on additional addresses until the port stops. The port's TLS files
   * and limits apply. Must not be called concurrently with {@link #stop}.
   *
   * @return the URLs with their actual ports
   * @throws StartException if the port cannot listen on a URL; the message includes that URL
   */
  public List<URI> serve(List<URI> additionalUrls, HttpHandlers handlers) throws StartException {
    var served = new HttpConnections(handlers);
    additionalHttp.add(served);
    List<URI> bound = new ArrayList<>();
    for (ListenAddress address : ListenAddress.of(additionalUrls)) {
      bound.addAll(listenHttp(address, served));
    }
    return bound;
  }

  private List<URI> listenHttp(ListenAddress address, HttpConnections served)
      throws StartException {
    checkUnix(address);
    var listener = HttpListener.open(address, loops, socket(address), setup(address, served));
    httpListeners.add(listener);
    registerUnixSocket(address);
    return listener.urls();
  }

  private static void checkUnix(ListenAddress address) throws StartException {
    if (address.unix()) {
      UnixSocket.removeStale(address);
    }
  }

  private void registerUnixSocket(ListenAddress address) throws StartException {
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
        address.plain(), address.tls() ? config.tls() : null, held, served, config.setupTimeout());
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
   * Configures keepalive pings, and permits them on connections without an active call.
   * kube-apiserver sends such pings, and would otherwise lose its watches.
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

  /** Returns the URLs that serve gRPC, with their actual ports. */
  public List<URI> urls() {
    return List.copyOf(urls);
  }

  /** Returns the URLs that serve only HTTP, with their actual ports. */
  public List<URI> httpUrls() {
    return List.copyOf(httpUrls);
  }

  /**
   * Stops accepting connections and calls, waits for in-flight calls, and cancels those that don't
   * finish in time.
   *
   * @param grace the maximum time to wait for in-flight calls
   * @param endStreams closes the streams that would otherwise never finish. Runs once no new call
   *     can start.
   */
  public void stop(Duration grace, Runnable endStreams) {
    long end = System.nanoTime() + grace.toNanos();
    stopped = true;
    health.enterTerminalState();
    servers.forEach(Server::shutdown);
    httpListeners.forEach(HttpListener::stop);
    sockets.forEach(UnixSocket::remove);
    http.drain();
    additionalHttp.forEach(HttpConnections::drain);
    endStreams.run();
    try {
      for (Server server : servers) {
        server.awaitTermination(end - System.nanoTime(), TimeUnit.NANOSECONDS);
      }
      http.await(Duration.ofNanos(Math.max(0, end - System.nanoTime())));
      for (HttpConnections served : additionalHttp) {
        served.await(Duration.ofNanos(Math.max(0, end - System.nanoTime())));
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
    forceClose();
  }

  /**
   * Stops the port without waiting for in-flight calls. Does nothing if {@link #stop} has already
   * been called.
   */
  @Override
  public void close() {
    if (!stopped) {
      stop(Duration.ZERO, () -> {});
    }
  }

  private void forceClose() {
    http.closeAll();
    additionalHttp.forEach(HttpConnections::closeAll);
    servers.forEach(Server::shutdownNow);
    try {
      for (Server server : servers) {
        server.awaitTermination(FORCE_CLOSE_TIMEOUT_SECONDS, TimeUnit.SECONDS);
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }

  /**
   * Rejects health checks for unknown services with the same error text as Go's gRPC library.
   */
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

  /** A listener on an address that serves only HTTP. */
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
                      connection.pipeline().addLast(setup.firstHandler(null));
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
