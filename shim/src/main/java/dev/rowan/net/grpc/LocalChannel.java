package dev.rowan.net.grpc;

import dev.rowan.base.etcd.StartException;
import io.grpc.Channel;
import io.grpc.ClientInterceptor;
import io.grpc.ManagedChannel;
import io.grpc.Server;
import io.grpc.ServerInterceptors;
import io.grpc.ServerServiceDefinition;
import io.grpc.inprocess.InProcessChannelBuilder;
import io.grpc.inprocess.InProcessServerBuilder;
import java.io.IOException;
import java.util.List;
import java.util.concurrent.TimeUnit;

/**
 * An in-process channel to the services, for the parts of the server that act as their clients:
 * Lock, Election and the JSON gateway.
 *
 * <p>A call runs on the caller's thread. Its response is delivered on the thread that produces it:
 * the sequencer, the watch hub or a reader. Neither the call nor the response handler may block.
 * Messages other than watch responses are passed as objects, without being encoded. Thread-safe.
 */
public final class LocalChannel implements AutoCloseable {
  private static final int CLOSE_TIMEOUT_SECONDS = 2;

  private final Server server;
  private final ManagedChannel channel;

  private LocalChannel(Server server, ManagedChannel channel) {
    this.server = server;
    this.channel = channel;
  }

  /**
   * Opens a channel to the given services.
   *
   * @param services the services as the port serves them, including their interceptors
   * @param messageBytesMax the maximum request size; larger requests are rejected as they are on
   *     the port
   * @param tracers observe the calls; {@link CallTracers#none} if the calls are made on behalf of
   *     other calls
   * @param interceptor runs on the client side of each call
   */
  public static LocalChannel open(
      List<ServerServiceDefinition> services,
      int messageBytesMax,
      CallTracers tracers,
      ClientInterceptor interceptor)
      throws StartException {
    var limit = new MessageSizeLimit(messageBytesMax);
    var methods = new ServedMethods();
    methods.serve(
        services.stream().map(service -> ServerInterceptors.intercept(service, limit)).toList());
    String name = InProcessServerBuilder.generateName();
    var builder =
        InProcessServerBuilder.forName(name).directExecutor().fallbackHandlerRegistry(methods);
    tracers.expect(services);
    tracers.factories().forEach(builder::addStreamTracerFactory);
    Server server = builder.build();
    try {
      server.start();
    } catch (IOException e) {
      throw new StartException("cannot open the in-process channel", e);
    }
    return new LocalChannel(
        server,
        InProcessChannelBuilder.forName(name).directExecutor().intercept(interceptor).build());
  }

  public Channel channel() {
    return channel;
  }

  /**
   * Cancels running calls. Close this after the port, whose calls may use the channel, and before
   * the store.
   */
  @Override
  public void close() {
    channel.shutdownNow();
    server.shutdownNow();
    try {
      channel.awaitTermination(CLOSE_TIMEOUT_SECONDS, TimeUnit.SECONDS);
      server.awaitTermination(CLOSE_TIMEOUT_SECONDS, TimeUnit.SECONDS);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }
}
