package dev.rowan.dialects.postgres;

import dev.rowan.dialects.server.AddressedSocket;
import dev.rowan.dialects.server.SocketGroups;
import dev.rowan.dialects.server.UnixSocket;
import java.io.IOException;
import java.net.InetAddress;
import java.net.Socket;
import java.util.Objects;
import java.util.Properties;
import javax.net.SocketFactory;
import org.jspecify.annotations.Nullable;
import org.postgresql.PGProperty;

/**
 * A socket factory that connects to a Unix socket or to a specific address of a host. On its own,
 * the driver always uses the host's first address. Passing it an IP address isn't an option,
 * because it needs the host name to verify the server's certificate. The driver loads this class by
 * name and creates an instance for each connection.
 */
public final class PostgresSockets extends SocketFactory {
  /**
   * The option that specifies which user the server must run as, for connections over a Unix
   * socket.
   */
  public static final String PEER = "requirepeer";

  /**
   * The option that lists addresses to use instead of DNS lookups, as in {@code
   * h1=10.0.0.1,h2:5433=::1}.
   */
  public static final String ADDRESSES = "hostaddr";

  private final String target;
  private final String group;
  private final @Nullable String peer;

  /**
   * @param info the driver's properties, in which {@code socketFactoryArg} is a numeric IP address
   *     or the path of a Unix socket
   */
  public PostgresSockets(Properties info) {
    this.target = Objects.requireNonNull(PGProperty.SOCKET_FACTORY_ARG.getOrDefault(info));
    this.group = info.getProperty(SocketGroups.PROPERTY, "");
    this.peer = info.getProperty(PEER);
  }

  /** Creates an unconnected socket. This is the only overload that the driver calls. */
  @Override
  public Socket createSocket() throws IOException {
    return target.startsWith("/")
        ? new UnixSocket(target, peer, group)
        : new AddressedSocket(target, group);
  }

  @Override
  public Socket createSocket(String host, int port) {
    throw new UnsupportedOperationException();
  }

  @Override
  public Socket createSocket(InetAddress host, int port) {
    throw new UnsupportedOperationException();
  }

  @Override
  public Socket createSocket(String host, int port, InetAddress localHost, int localPort) {
    throw new UnsupportedOperationException();
  }

  @Override
  public Socket createSocket(InetAddress host, int port, InetAddress localHost, int localPort) {
    throw new UnsupportedOperationException();
  }
}
