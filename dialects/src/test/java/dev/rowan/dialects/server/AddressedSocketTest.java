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
import java.time.Duration;
import java.util.UUID;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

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

  @ParameterizedTest
  @ValueSource(ints = {100, 350})
  void writeTimesOutIfServerDoesNotRead(int timeoutMillis) throws IOException {
    socket.setSoTimeout(timeoutMillis);
    OutputStream out = socket.getOutputStream();
    long began = System.nanoTime();

    assertThatThrownBy(
            () -> {
              while (true) {
                out.write(new byte[8192]);
              }
            })
        .isInstanceOf(SocketTimeoutException.class);
    assertThat(Duration.ofNanos(System.nanoTime() - began).toMillis())
        .isGreaterThanOrEqualTo(timeoutMillis);
  }

  @Test
  void completedWriteDoesNotTimeOut() throws IOException {
    socket.setSoTimeout(50);
    socket.getOutputStream().write(new byte[20_000]);
    socket.setSoTimeout(400);

    assertThatThrownBy(() -> socket.getInputStream().read())
        .isInstanceOf(SocketTimeoutException.class);
    assertThat(socket.isClosed()).isFalse();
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
