package dev.rowan.embed;

import java.io.IOException;
import java.lang.reflect.InvocationTargetException;
import java.net.URI;
import java.util.List;
import java.util.Objects;
import java.util.function.Supplier;

/**
 * A Rowan server that runs inside the current process. It logs through SLF4J, and doesn't change
 * the application's logging configuration, signal handlers or heap settings. Thread-safe.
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
   * Starts a server, and returns once it is serving clients. Like the {@code rowan} command, this
   * method waits until the database or the other quorum members are available. Interrupting the
   * thread cancels the wait.
   *
   * @param flags the same flags as for the {@code rowan} command. Port 0 picks a free port.
   *     Environment variables are ignored
   * @throws IllegalArgumentException if a flag is invalid
   * @throws IllegalStateException if the server cannot start. The message gives the reason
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

  /** Returns the first of the {@link #clientUrls}. */
  public URI clientUrl() {
    return clientUrls.getFirst();
  }

  /**
   * Returns the URLs on which the server accepts clients, with the ports that were actually bound.
   */
  public List<URI> clientUrls() {
    return clientUrls;
  }

  /**
   * Stops the server and waits for its threads to exit. In-flight requests get up to seven seconds
   * to finish. Calling this method again has no effect.
   *
   * @throws IllegalStateException if the server had already stopped because its store failed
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
