package dev.rowan.dialects.mysql;

import dev.rowan.dialects.server.AddressedSocket;
import dev.rowan.dialects.server.UnixSocket;
import java.io.IOException;
import java.net.InetAddress;
import java.net.Socket;
import org.mariadb.jdbc.Configuration;
import org.mariadb.jdbc.util.ConfigurableSocketFactory;

/**
 * Connects to a unix socket, with timeouts, or to a given address of a host. The driver finds this
 * class by its name and creates one for each connection.
 */
public final class MysqlSockets extends ConfigurableSocketFactory {
  /** This factory's option for the socket's path, or the address in digits. */
  static final String TARGET = "rowanSocket";

  private String target = "";
  private String group = "";

  @Override
  public void setConfiguration(Configuration config, String host) {
    target = config.nonMappedOptions().getProperty(TARGET, "");
    group = config.nonMappedOptions().getProperty(AddressedSocket.GROUP, "");
  }

  /** The only method that the driver calls. */
  @Override
  public Socket createSocket() throws IOException {
    return target.startsWith("/")
        ? new UnixSocket(target, null)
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
