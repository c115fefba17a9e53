package dev.rowan.api.http;

import java.io.BufferedInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.nio.charset.StandardCharsets;

/** A socket connection on which a test can send arbitrary bytes and inspect the raw response. */
public final class RawConnection implements AutoCloseable {
  /** The read timeout, which is far longer than a response takes even on a busy host. */
  private static final int READ_MILLIS_MAX = 20_000;

  private final Socket socket;
  private final InputStream in;

  /** Connects to a port on the loopback address. */
  public RawConnection(InetSocketAddress address) throws IOException {
    socket = new Socket(InetAddress.getLoopbackAddress(), address.getPort());
    socket.setSoTimeout(READ_MILLIS_MAX);
    in = new BufferedInputStream(socket.getInputStream());
  }

  /** Sends a string verbatim. */
  public RawConnection send(String text) throws IOException {
    socket.getOutputStream().write(text.getBytes(StandardCharsets.ISO_8859_1));
    socket.getOutputStream().flush();
    return this;
  }

  /** Reads until the received text ends with {@code end}, and returns all of that text. */
  public String readUntil(String end) throws IOException {
    StringBuilder text = new StringBuilder();
    char last = end.charAt(end.length() - 1);
    while (true) {
      int b = in.read();
      if (b < 0) {
        throw new IOException("the end of the connection instead of \"" + end + "\": " + text);
      }
      text.append((char) b);
      int start = text.length() - end.length();
      if (b == last && start >= 0 && text.indexOf(end, start) == start) {
        return text.toString();
      }
    }
  }

  /** Reads until the server closes the connection. */
  public String readAll() throws IOException {
    return new String(in.readAllBytes(), StandardCharsets.ISO_8859_1);
  }

  @Override
  public void close() throws IOException {
    socket.close();
  }
}
