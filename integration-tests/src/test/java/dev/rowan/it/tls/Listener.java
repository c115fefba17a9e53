package dev.rowan.it.tls;

import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.net.SocketException;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLException;
import javax.net.ssl.SSLSocket;
import javax.net.ssl.SSLSocketFactory;
import org.jspecify.annotations.Nullable;

/** A fake server or member that reports whether a connecting client accepts its certificate. */
final class Listener implements AutoCloseable {
  private static final int CALL_SECONDS_MAX = 60;

  /** The certificate to present to the next client, and whether that client accepted it. */
  record Offer(SSLContext context, CompletableFuture<String> verdict) {
    /**
     * Waits until the client has accepted or rejected the certificate. The timeout starts only with
     * this call, because the connecting process may be slow to start.
     */
    String awaitVerdict() throws Exception {
      return verdict.get(CALL_SECONDS_MAX, TimeUnit.SECONDS);
    }
  }

  private final ServerSocket socket;
  private volatile @Nullable Offer offer;

  Listener() throws IOException {
    socket = new ServerSocket(0, 50, InetAddress.ofLiteral("127.0.0.1"));
    Thread.ofPlatform().daemon().start(this::accept);
  }

  String url(String host) {
    return "https://" + host + ":" + socket.getLocalPort();
  }

  /**
   * Presents a certificate to the next client. The result is "in" (accepted) if the client
   * completes the handshake.
   */
  Offer offer(SSLContext context) {
    var next = new Offer(context, new CompletableFuture<>());
    offer = next;
    return next;
  }

  private void accept() {
    while (!socket.isClosed()) {
      try (Socket plain = socket.accept()) {
        Offer current = offer;
        if (current != null && !current.verdict().isDone()) {
          plain.setSoTimeout(CALL_SECONDS_MAX * 1000);
          plain.setTcpNoDelay(true);
          handshake(plain, current);
        }
      } catch (IOException e) {
        // The client disconnected before accepting or rejecting the certificate, and will
        // reconnect.
      }
    }
  }

  private static void handshake(Socket plain, Offer offer) throws IOException {
    byte[] first = plain.getInputStream().readNBytes(1);
    if (first.length == 0) {
      // The client was only probing the address.
      return;
    }
    SSLSocketFactory sockets = offer.context().getSocketFactory();
    var tls = (SSLSocket) sockets.createSocket(plain, new ByteArrayInputStream(first), false);
    tls.setHandshakeApplicationProtocolSelector((_, offered) -> offered.contains("h2") ? "h2" : "");
    try {
      tls.startHandshake();
      offer.verdict().complete(Row.IN);
    } catch (SSLException | SocketException e) {
      offer.verdict().complete(Row.OUT);
    }
  }

  @Override
  public void close() throws IOException {
    socket.close();
  }
}
