package dev.rowan.dialects.mysql;

import dev.rowan.dialects.server.AddressedSocket;
import dev.rowan.dialects.server.SocketGroups;
import dev.rowan.dialects.server.UnixSocket;
import java.io.IOException;
import java.net.InetAddress;
import java.net.Socket;
import org.mariadb.jdbc.Configuration;
import org.mariadb.jdbc.util.ConfigurableSocketFactory;

/**
 * A socket factory that connects to a Unix socket, with timeouts, or to a specific IP address of a
 * host. The driver loads this class by name and creates an instance for each connection.
 */
public final class MysqlSockets extends ConfigurableSocketFactory {
  /** The option that passes the socket path or the numeric IP address to this factory. */
  static final String TARGET = "rowanSocket";

  private String target = "";
  private String group = "";

  @Override
  public void setConfiguration(Configuration config, String host) {
    target = config.nonMappedOptions().getProperty(TARGET, "");
    group = config.nonMappedOptions().getProperty(SocketGroups.PROPERTY, "");
  }

  /** Creates an unconnected socket. This is the only overload that the driver calls. */
  @Override
  public Socket createSocket() throws IOException {
    return target.startsWith("/")
        ? new UnixSocket(target, null, group)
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
