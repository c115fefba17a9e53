package dev.rowan.dialects.mysql;

import dev.rowan.dialects.server.UnixSocket;
import java.io.IOException;
import java.net.InetAddress;
import java.net.Socket;
import org.mariadb.jdbc.Configuration;
import org.mariadb.jdbc.util.ConfigurableSocketFactory;

/**
 * Connects to a unix socket, with timeouts. The driver finds this class by its name and creates one
 * for each connection.
 */
public final class MysqlSockets extends ConfigurableSocketFactory {
  /** This factory's option for the socket's path. */
  static final String PATH = "rowanSocket";

  private String path = "";

  @Override
  public void setConfiguration(Configuration config, String host) {
    path = config.nonMappedOptions().getProperty(PATH, "");
  }

  /** The only method that the driver calls. */
  @Override
  public Socket createSocket() throws IOException {
    return new UnixSocket(path, null);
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
