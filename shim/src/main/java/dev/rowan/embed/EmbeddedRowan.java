package dev.rowan.embed;

import java.io.IOException;
import java.lang.reflect.InvocationTargetException;
import java.net.URI;
import java.util.List;
import java.util.Objects;
import java.util.function.Supplier;

/**
 * A Rowan server in this process. It logs through SLF4J, and leaves the program's logging, signals
 * and heap alone. Safe for any thread.
 *
 * <pre>
 * try (var rowan = EmbeddedRowan.start("--data-dir=data", "--listen-client-urls=http://127.0.0.1:0")) {
 *   Client client = Client.builder().endpoints(rowan.clientUrl()).build();
 * }
 * </pre>
 */
public final class EmbeddedRowan implements AutoCloseable {
  private static final String SERVER = "dev.rowan.embed.server.ServerThread";

  private final AutoCloseable server;
  private final List<URI> clientUrls;

  private EmbeddedRowan(Object server) {
    this.server = (AutoCloseable) server;
    clientUrls = ((List<?>) ((Supplier<?>) server).get()).stream().map(URI.class::cast).toList();
  }

  /**
   * Starts a server, and returns when it serves. Like the command, it waits for an unavailable
   * database or for a quorum's other members; an interrupt ends that wait.
   *
   * @param flags as for the command {@code rowan}. Port 0 picks a free port. Environment variables
   *     don't count
   * @throws IllegalArgumentException if a flag is wrong
   * @throws IllegalStateException if the server cannot start. The message says why
   */
  public static EmbeddedRowan start(String... flags) {
    Thread thread = Thread.currentThread();
    ClassLoader before = thread.getContextClassLoader();
    try {
      ClassLoader libraries = Libraries.loader();
      thread.setContextClassLoader(libraries);
      return new EmbeddedRowan(
          libraries
              .loadClass(SERVER)
              .getMethod("start", String[].class)
              .invoke(null, (Object) flags));
    } catch (InvocationTargetException e) {
      throw unchecked(Objects.requireNonNullElse(e.getCause(), e));
    } catch (ReflectiveOperationException | IOException e) {
      throw new IllegalStateException("cannot load Rowan's libraries: " + e, e);
    } finally {
      thread.setContextClassLoader(before);
    }
  }

  private static RuntimeException unchecked(Throwable failure) {
    if (failure instanceof Error error) {
      throw error;
    }
    return failure instanceof RuntimeException own ? own : new IllegalStateException(failure);
  }

  /** The first of {@link #clientUrls}. */
  public URI clientUrl() {
    return clientUrls.getFirst();
  }

  /** The URLs at which clients are served, with the ports that were bound. */
  public List<URI> clientUrls() {
    return clientUrls;
  }

  /**
   * Stops the server and waits for its threads. Running calls get up to seven seconds. Later calls
   * do nothing.
   *
   * @throws IllegalStateException if the server had stopped by itself because its store failed
   */
  @Override
  public void close() {
    try {
      server.close();
    } catch (Exception e) {
      throw unchecked(e);
    }
  }
}
