package dev.rowan.net.grpc;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.rowan.harness.Exec;
import io.netty.channel.epoll.Epoll;
import io.netty.channel.unix.DomainSocketAddress;
import io.netty.channel.unix.Socket;
import java.net.StandardProtocolFamily;
import java.net.URI;
import java.net.UnixDomainSocketAddress;
import java.nio.channels.ServerSocketChannel;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;

class UnixSocketTest {
  @TempDir Path directory;

  private Path path() {
    return directory.resolve("theirs");
  }

  private ListenAddress address() {
    return new ListenAddress(
        new DomainSocketAddress(path().toString()), List.of(URI.create("unix://" + path())));
  }

  @Test
  void namedPipeAtSocketPathIsNotRemoved() throws Exception {
    Exec.output("mkfifo", path().toString());

    assertThatThrownBy(() -> UnixSocket.removeStale(address()))
        .hasMessageContaining("is not a socket");
    UnixSocket.remove(address());

    assertThat(path()).exists();
  }

  /**
   * A datagram socket accepts no connections, so it looks stale even while its process is running.
   */
  @Test
  @EnabledOnOs(value = OS.LINUX, disabledReason = "the test's socket needs Netty's epoll")
  void datagramSocketInUseIsNotRemoved() throws Exception {
    Epoll.ensureAvailability();
    Socket theirs = Socket.newSocketDomainDgram();
    try {
      theirs.bind(new DomainSocketAddress(path().toString()));

      assertThatThrownBy(() -> UnixSocket.removeStale(address()))
          .hasMessageContaining("another process may be using the socket");

      assertThat(path()).exists();
    } finally {
      theirs.close();
    }
  }

  @Test
  void socketBoundBySuccessorProcessIsNotRemoved() throws Exception {
    try (var successor = ServerSocketChannel.open(StandardProtocolFamily.UNIX)) {
      successor.bind(UnixDomainSocketAddress.of(path()));

      UnixSocket.remove(address());

      assertThat(path()).exists();
    }
  }
}
