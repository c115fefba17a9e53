package dev.rowan.dialects.postgres;

import dev.rowan.dialects.server.AddressedSocket;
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
 * Connects to a unix socket, or to a given address of a host. The driver alone would use the first
 * address, and it needs the host's name to check the server's certificate. The driver finds this
 * class by its name and creates one for each connection.
 */
public final class PostgresSockets extends SocketFactory {
  /** The option for the user that must own the process behind a unix socket. */
  public static final String PEER = "requirepeer";

  /** The option for addresses that replace those of DNS, as in {@code h1=10.0.0.1,h2:5433=::1}. */
  public static final String ADDRESSES = "hostaddr";

  private final String target;
  private final String group;
  private final @Nullable String peer;

  /**
   * @param info the driver's properties. {@code socketFactoryArg} is an address in digits, or the
   *     path of a unix socket
   */
  public PostgresSockets(Properties info) {
    this.target = Objects.requireNonNull(PGProperty.SOCKET_FACTORY_ARG.getOrDefault(info));
    this.group = info.getProperty(AddressedSocket.GROUP, "");
    this.peer = info.getProperty(PEER);
  }

  /** The only method that the driver calls. */
  @Override
  public Socket createSocket() throws IOException {
    return target.startsWith("/")
        ? new UnixSocket(target, peer)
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
