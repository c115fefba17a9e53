package dev.rowan.support;

import java.io.IOException;
import java.net.ConnectException;
import java.net.SocketException;
import java.net.StandardProtocolFamily;
import java.net.UnixDomainSocketAddress;
import java.nio.channels.SocketChannel;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Manages the files of unix sockets on which this process listens. */
public final class SocketFiles {
  private static final Logger LOG = LoggerFactory.getLogger(SocketFiles.class);

  /** S_IFMT and S_IFSOCK, as defined in stat(2). */
  private static final int FILE_TYPE = 0xF000;

  private static final int SOCKET = 0xC000;

  private SocketFiles() {}

  /**
   * Removes a socket file left behind by a process that has exited.
   *
   * @throws IOException if another process is listening on the socket, or if the file is not a
   *     socket
   */
  public static void removeStale(Path path) throws IOException {
    try {
      if (!isSocket(path)) {
        throw new IOException("the file exists and is not a socket");
      }
      if (isListenedOn(path)) {
        throw new IOException("another process is listening on the socket");
      }
      Files.delete(path);
    } catch (NoSuchFileException e) {
      LOG.atTrace().addKeyValue("socket", path).log("no stale socket to remove");
    }
  }

  /**
   * Checks the unix file mode, because Java's portable file attributes don't distinguish a socket
   * from a pipe or a device.
   */
  private static boolean isSocket(Path path) throws IOException {
    int mode = (Integer) Files.getAttribute(path, "unix:mode", LinkOption.NOFOLLOW_LINKS);
    return (mode & FILE_TYPE) == SOCKET;
  }

  /**
   * Returns whether a process is listening on the socket. Only a refused connection proves that the
   * listener has exited.
   *
   * @throws IOException if the socket belongs to another user, is of another type, or has a full
   *     backlog
   */
  private static boolean isListenedOn(Path path) throws IOException {
    try (var probe = SocketChannel.open(StandardProtocolFamily.UNIX)) {
      probe.configureBlocking(false);
      probe.connect(UnixDomainSocketAddress.of(path));
      return true;
    } catch (ConnectException rejected) {
      return false;
    } catch (SocketException e) {
      throw new IOException("another process may be using the socket: " + e.getMessage());
    }
  }

  /** Restricts access to the socket to its owner. */
  public static void restrict(Path path) throws IOException {
    Files.setPosixFilePermissions(path, PosixFilePermissions.fromString("rw-------"));
  }

  /** Removes the file of a closed socket, unless another process has since reused the path. */
  public static void remove(Path path) {
    try {
      if (isSocket(path) && !isListenedOn(path)) {
        Files.delete(path);
      }
    } catch (NoSuchFileException e) {
      LOG.atTrace().addKeyValue("socket", path).log("the socket has already been removed");
    } catch (IOException e) {
      LOG.atWarn()
          .addKeyValue("socket", path)
          .addKeyValue("error", String.valueOf(e.getMessage()))
          .log("the socket cannot be removed");
    }
  }
}
