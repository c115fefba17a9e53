package dev.rowan.net.grpc;

import io.grpc.ChannelCredentials;
import io.grpc.ManagedChannelBuilder;
import io.grpc.netty.NettyChannelBuilder;
import io.netty.channel.ChannelOption;
import io.netty.channel.epoll.EpollChannelOption;
import io.netty.channel.socket.nio.NioDomainSocketChannel;
import java.net.URI;
import java.net.URISyntaxException;
import java.net.UnixDomainSocketAddress;

/** Parses {@code unix://} and {@code unixs://} URLs, and creates gRPC channels to them. */
public final class UnixSockets {
  private UnixSockets() {}

  /** Returns whether a string is a valid URL of a Unix socket. */
  public static boolean isUrl(String text) {
    try {
      return text.matches("unixs?://[^?#]+") && !path(new URI(text)).contains("\0");
    } catch (URISyntaxException e) {
      return false;
    }
  }

  /** Returns everything after the two slashes, which may be a relative path. */
  static String path(URI url) {
    String authority = url.getRawAuthority();
    return (authority == null ? "" : authority) + url.getPath();
  }

  /**
   * Returns the name that the server's certificate must contain. As in etcd's client, this is the
   * socket's file name without a port.
   */
  public static String serverName(URI url) {
    return path(url).replaceFirst(".*/", "").replaceFirst(":[^:]*$", "");
  }

  /** Returns a builder for a channel. With TLS, the credentials must verify {@link #serverName}. */
  public static ManagedChannelBuilder<?> channelTo(URI url, ChannelCredentials credentials) {
    return NettyChannelBuilder.forAddress(UnixDomainSocketAddress.of(path(url)), credentials)
        .channelType(NioDomainSocketChannel.class, UnixDomainSocketAddress.class)
        .eventLoopGroup(EventLoops.UnixClients.GROUP)
        .overrideAuthority("localhost")
        // gRPC sets these TCP options by default, and Netty would warn that they don't apply.
        .withOption(ChannelOption.SO_KEEPALIVE, null)
        .withOption(EpollChannelOption.TCP_USER_TIMEOUT, null);
  }
}
