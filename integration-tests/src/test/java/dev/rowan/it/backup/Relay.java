package dev.rowan.it.backup;

import dev.rowan.harness.Ports;
import java.io.IOException;
import java.io.InputStream;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import java.util.Locale;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;

/** A loopback proxy that injects network faults between Rowan and an S3 server. Thread-safe. */
final class Relay implements AutoCloseable {
  enum Fault {
    NONE,
    /** The connection is closed as soon as a request is sent. */
    RESET,
    /** The request is delivered, but the connection is closed before the response. */
    NO_ANSWER,
    /** Requests are dropped, and connections stay open. */
    SILENCE
  }

  private final ServerSocket listener;
  private final int target;
  private final Set<Socket> sockets = ConcurrentHashMap.newKeySet();
  private final Set<String> headers = ConcurrentHashMap.newKeySet();
  private volatile Fault fault = Fault.NONE;

  Relay(int target) throws IOException {
    this.target = target;
    listener = new ServerSocket(Ports.free(), 50, InetAddress.getLoopbackAddress());
    Thread.startVirtualThread(this::accept);
  }

  String url() {
    return "http://127.0.0.1:" + listener.getLocalPort();
  }

  void set(Fault next) throws IOException {
    Fault before = fault;
    fault = next;
    if (before == Fault.SILENCE) {
      closeConnections();
    }
  }

  /** Returns the server-side encryption headers of all requests so far, in lower case. */
  Set<String> encryptionHeaders() {
    return headers;
  }

  private void accept() {
    while (!listener.isClosed()) {
      try {
        Socket client = listener.accept();
        Socket server = new Socket(InetAddress.getLoopbackAddress(), target);
        Thread.startVirtualThread(() -> copy(client, server, true));
        Thread.startVirtualThread(() -> copy(server, client, false));
      } catch (IOException e) {
        // The relay has been closed.
      }
    }
  }

  private void copy(Socket from, Socket to, boolean requests) {
    sockets.add(from);
    try (from;
        to) {
      to.setTcpNoDelay(true);
      InputStream in = from.getInputStream();
      byte[] buffer = new byte[1 << 16];
      for (int read = in.read(buffer); read >= 0; read = in.read(buffer)) {
        Fault now = fault;
        if (now == (requests ? Fault.RESET : Fault.NO_ANSWER)) {
          return;
        }
        new String(buffer, 0, Math.min(read, 2_000), StandardCharsets.ISO_8859_1)
            .toLowerCase(Locale.ROOT)
            .lines()
            .filter(line -> requests && line.startsWith("x-amz-server-side-encryption"))
            .forEach(headers::add);
        if (now != Fault.SILENCE) {
          to.getOutputStream().write(buffer, 0, read);
        }
      }
    } catch (IOException e) {
      // One side has closed the connection.
    } finally {
      sockets.remove(from);
    }
  }

  private void closeConnections() throws IOException {
    for (Socket socket : sockets) {
      socket.close();
    }
  }

  @Override
  public void close() throws IOException {
    listener.close();
    closeConnections();
  }
}
