package dev.rowan.harness;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.nio.channels.FileChannel;
import java.nio.channels.FileLock;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.concurrent.atomic.AtomicInteger;

/**
 * Allocates free ports on the loopback address. The ports are below the system's ephemeral range,
 * so that an outgoing connection can't take a server's port while the server is down. Each JVM
 * locks its own range, so that no two tests get the same port. Thread-safe.
 */
public final class Ports {
  private static final int FIRST = 12_000;
  private static final int RANGE = 1_000;
  private static final int RANGES = 20;
  private static final Path LOCKS =
      Path.of(
          System.getProperty("java.io.tmpdir"),
          "rowan-port-ranges-" + System.getProperty("user.name"));

  private static final Claim CLAIM = claim();
  private static final int START = FIRST + RANGE * CLAIM.range();
  private static final AtomicInteger TAKEN =
      new AtomicInteger((int) (ProcessHandle.current().pid() * 37 % RANGE));

  private Ports() {}

  /**
   * A port range and its lock. The lock is stored here because the JVM releases a lock that is no
   * longer referenced.
   */
  private record Claim(int range, FileLock lock) {}

  /**
   * Returns a port that was free when it was checked. The same port isn't returned again until all
   * other ports in this JVM's range have been tried.
   */
  public static int free() {
    for (int attempt = 0; attempt < RANGE; attempt++) {
      int port = START + TAKEN.getAndIncrement() % RANGE;
      if (isFree(port)) {
        return port;
      }
    }
    throw new IllegalStateException("no free port from " + START + " on");
  }

  /** Returns the loopback address with a {@link #free} port. */
  public static InetSocketAddress freeAddress() {
    return new InetSocketAddress(InetAddress.getLoopbackAddress(), free());
  }

  private static boolean isFree(int port) {
    try (ServerSocket socket = new ServerSocket(port, 1, InetAddress.getLoopbackAddress())) {
      return socket.isBound();
    } catch (IOException e) {
      return false;
    }
  }

  /** Finds an unused port range, and locks it for the lifetime of this process. */
  private static Claim claim() {
    try {
      Files.createDirectories(LOCKS);
      for (int range = 0; range < RANGES; range++) {
        FileChannel channel =
            FileChannel.open(
                LOCKS.resolve(Integer.toString(range)),
                StandardOpenOption.CREATE,
                StandardOpenOption.WRITE);
        FileLock lock = channel.tryLock();
        if (lock != null) {
          return new Claim(range, lock);
        }
        channel.close();
      }
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
    throw new IllegalStateException("more than " + RANGES + " processes test here: " + LOCKS);
  }
}
