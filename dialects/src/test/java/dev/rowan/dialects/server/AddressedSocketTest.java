package dev.rowan.dialects.server;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.net.SocketTimeoutException;
import java.util.UUID;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/**
 * Uses a server socket that never reads or responds, although the kernel accepts connections to it.
 */
final class AddressedSocketTest {
  private final String group = UUID.randomUUID().toString();
  private ServerSocket server;
  private AddressedSocket socket;

  @BeforeEach
  void connect() throws IOException {
    server = new ServerSocket(0, 1, InetAddress.ofLiteral("127.0.0.1"));
    socket = new AddressedSocket("127.0.0.1", group);
    socket.connect(new InetSocketAddress(server.getLocalPort()), 0);
  }

  @AfterEach
  void close() throws IOException {
    socket.close();
    server.close();
  }

  @Test
  void writeTimesOutIfServerDoesNotRead() throws IOException {
    socket.setSoTimeout(100);
    OutputStream out = socket.getOutputStream();

    assertThatThrownBy(
            () -> {
              while (true) {
                out.write(new byte[8192]);
              }
            })
        .isInstanceOf(SocketTimeoutException.class);
  }

  @Test
  void closingAGroupClosesOnlyItsSockets() {
    SocketGroups.closeAll(group.substring(0, 8));
    SocketGroups.closeAll(SocketGroups.subgroup(group, "other"));
    assertThat(socket.isClosed()).isFalse();

    SocketGroups.closeAll(group);
    assertThat(socket.isClosed()).isTrue();
  }

  /** To close a connection, TLS shuts down the output and then reads from the socket. */
  @Test
  void readAfterShutdownOutputDoesNotBlock() throws IOException {
    InputStream in = socket.getInputStream();

    socket.shutdownOutput();

    assertThat(in.read()).isEqualTo(-1);
  }
}
