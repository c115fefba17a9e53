package dev.rowan.raft.transport;

import dev.rowan.raft.PeerTls;
import dev.rowan.raft.RaftConfig;
import dev.rowan.raft.RaftException;
import dev.rowan.raft.RaftMetrics;
import dev.rowan.raft.transport.PeerRoute.Lane;
import dev.rowan.support.SocketFiles;
import io.netty.channel.Channel;
import io.netty.channel.ChannelFuture;
import io.netty.channel.ChannelHandler;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInitializer;
import io.netty.channel.group.ChannelGroup;
import io.netty.channel.group.DefaultChannelGroup;
import io.netty.util.concurrent.GlobalEventExecutor;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.UnixDomainSocketAddress;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;

/**
 * Accepts connections from other members, and opens reverse connections to members that can't dial
 * this one, so that they can still call it. Thread-safe.
 */
public final class PeerServer implements AutoCloseable {
  private final RaftConfig config;
  private final PeerThreads threads;
  private final IncomingCalls.Shared shared;
  private final ChannelGroup open = new DefaultChannelGroup(GlobalEventExecutor.INSTANCE);
  private final List<Channel> listening = new ArrayList<>();

  /** The reverse connections that are being opened. Used by the Raft thread. */
  private final Set<CallBack> callingBack = new HashSet<>();

  private volatile PeerService service = rejecting("the member is starting");

  private record CallBack(long peerId, Lane lane) {}

  private PeerServer(
      RaftConfig config,
      int frameBytesMax,
      PeerThreads threads,
      RaftMetrics measures,
      PeerLinks links) {
    this.config = config;
    this.threads = threads;
    shared =
        new IncomingCalls.Shared(
            config,
            frameBytesMax,
            measures,
            links,
            (kind, from, body) -> service.call(kind, from, body));
  }

  /** Opens the listeners. Calls are rejected until {@link #serve} is called. */
  public static PeerServer open(
      RaftConfig config,
      int frameBytesMax,
      PeerThreads threads,
      RaftMetrics measures,
      PeerLinks links)
      throws RaftException.AddressUnusable {
    PeerServer server = new PeerServer(config, frameBytesMax, threads, measures, links);
    for (RaftConfig.Listener listener : config.listeners()) {
      try {
        server.listen(listener);
      } catch (IOException e) {
        server.close();
        throw new RaftException.AddressUnusable(
            "cannot listen for members on " + listener.address() + ": " + e.getMessage(), e);
      }
    }
    links.setServer(server);
    return server;
  }

  private void listen(RaftConfig.Listener listener) throws IOException {
    PeerTls tls = listener.secure() ? config.tls() : null;
    ChannelHandler connections =
        new ChannelInitializer<>() {
          @Override
          protected void initChannel(Channel channel) {
            open.add(channel);
            if (tls != null) {
              PeerHandshakes.accept(channel, tls);
            }
            channel.pipeline().addLast(Frame.decoder(shared.frameBytesMax()), calls(0));
          }
        };
    listening.add(PeerSockets.listen(threads.raft(), listener.address(), connections));
  }

  private IncomingCalls calls(long expected) {
    return new IncomingCalls(shared, threads.applicationCalls().next(), expected);
  }

  private static PeerService rejecting(String why) {
    return (kind, from, body) -> {
      throw new PeerError(PeerError.Code.NOT_LEADER, why);
    };
  }

  /** Starts passing calls to the given service. */
  public void serve(PeerService to) {
    service = to;
  }

  /**
   * Answers discovery with the configured ids and an empty description, and rejects all other
   * calls.
   */
  public void serveDiscoveryOnly() {
    PeerService others = service;
    service =
        (kind, from, body) ->
            kind == Frame.DISCOVER
                ? CompletableFuture.completedFuture(
                    Payload.ofLongs(config.clusterId(), config.memberId()))
                : others.call(kind, from, body);
  }

  /** Rejects all further calls, because the member is stopping. */
  public void reject() {
    service = rejecting("the member is stopping");
  }

  /**
   * Asks a member to open a reverse connection. The request is sent over all connections from that
   * member, because some of them may be dead.
   */
  void askToCallBack(long peerId, Lane lane) {
    for (Channel channel : open) {
      ChannelHandlerContext context = channel.pipeline().context(IncomingCalls.class);
      if (context != null) {
        ((IncomingCalls) context.handler()).askToCallBack(context, peerId, lane);
      }
    }
  }

  /**
   * Opens a connection over which another member can call this one. Runs on the Raft thread.
   *
   * @param connection dials the member, given the handler for the connection's frames
   */
  void callBack(long peerId, Lane lane, Function<ChannelHandler, ChannelFuture> connection) {
    CallBack begun = new CallBack(peerId, lane);
    if (!callingBack.add(begun)) {
      return;
    }
    Payload body =
        Payload.ofLongs(
            Frame.MAGIC, config.clusterId(), config.memberId(), peerId, Frame.number(lane));
    ChannelFuture connecting = connection.apply(calls(peerId));
    Channel channel = connecting.channel();
    open.add(channel);
    connecting.addListener(done -> {
      callingBack.remove(begun);
      if (done.isSuccess()) {
        var _ = channel.writeAndFlush(Frame.encode(channel.alloc(), Frame.CALL_BACK, 0, body));
      }
    });
  }

  /** Returns the address of the first TCP listener. */
  public InetSocketAddress address() {
    return listening.stream()
        .map(Channel::localAddress)
        .filter(InetSocketAddress.class::isInstance)
        .map(InetSocketAddress.class::cast)
        .findFirst()
        .orElseThrow();
  }

  @Override
  public void close() {
    for (int i = 0; i < listening.size(); i++) {
      listening.get(i).close().awaitUninterruptibly();
      if (config.listeners().get(i).address() instanceof UnixDomainSocketAddress unix) {
        SocketFiles.remove(unix.getPath());
      }
    }
    open.close().awaitUninterruptibly();
  }
}
