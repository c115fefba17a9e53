package dev.rowan.dialects.postgres;

import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;

/**
 * Forwards a local port to the test server. After {@link #vanish} it neither responds nor closes
 * its connections, like a machine that has lost power.
 */
final class Relay implements AutoCloseable {
  private final ServerSocket port;
  private final List<Socket> sockets = new CopyOnWriteArrayList<>();
  private volatile boolean vanished;

  private Relay(boolean vanished) throws IOException {
    this.port = new ServerSocket(0, 50, InetAddress.ofLiteral("127.0.0.1"));
    this.vanished = vanished;
    Thread.ofVirtual().start(this::accept);
  }

  static Relay open() throws IOException {
    return new Relay(false);
  }

  /** Returns a relay that accepts connections but never responds. */
  static Relay silent() throws IOException {
    return new Relay(true);
  }

  int port() {
    return port.getLocalPort();
  }

  String host() {
    return "127.0.0.1:" + port();
  }

  void vanish() {
    vanished = true;
  }

  private void accept() {
    try {
      while (true) {
        Socket client = port.accept();
        sockets.add(client);
        if (!vanished) {
          Socket server = new Socket("localhost", Server.port());
          sockets.add(server);
          Thread.ofVirtual().start(() -> forward(client, server));
          Thread.ofVirtual().start(() -> forward(server, client));
        }
      }
    } catch (IOException e) {
      // The relay has been closed.
    }
  }

  private void forward(Socket from, Socket to) {
    byte[] bytes = new byte[8192];
    try (from;
        to) {
      InputStream in = from.getInputStream();
      OutputStream out = to.getOutputStream();
      for (int read = in.read(bytes); read >= 0; read = in.read(bytes)) {
        if (!vanished) {
          out.write(bytes, 0, read);
        }
      }
    } catch (IOException e) {
      // One side has closed its connection.
    }
  }

  @Override
  public void close() throws IOException {
    port.close();
    for (Socket socket : sockets) {
      socket.close();
    }
  }
}
