package dev.rowan.embed.server;

import com.google.common.base.Throwables;
import com.google.common.util.concurrent.Uninterruptibles;
import dev.rowan.base.etcd.StartException;
import dev.rowan.server.Server;
import dev.rowan.server.config.Flag;
import dev.rowan.server.config.FlagValue;
import dev.rowan.server.config.Flags;
import dev.rowan.server.config.Options;
import dev.rowan.server.config.ServerConfig;
import dev.rowan.server.config.UsageException;
import java.net.URI;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Supplier;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Runs the server of an EmbeddedRowan on a dedicated thread. EmbeddedRowan may be in a different
 * class loader, so it accesses this class only through the JDK interfaces implemented here. Not a
 * public API. Thread-safe.
 */
public final class ServerThread implements Supplier<List<URI>>, AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger("dev.rowan.embed.EmbeddedRowan");

  /** The flags that apply to a whole process, and are therefore rejected for an embedded server. */
  private static final List<Flag> OF_PROCESS =
      List.of(Flag.HELP, Flag.VERSION, Flag.LOG_LEVEL, Flag.LOG_FORMAT, Flag.LOG_OUTPUTS);

  /**
   * The maximum time to wait for threads to exit after all components are closed. Netty and gRPC
   * stop their shared threads after one idle second, unless the application also uses them.
   */
  private static final Duration THREADS_END_MAX = Duration.ofSeconds(3);

  /** Daemon threads that the JDK, Ratis and the database drivers start once for the whole JVM. */
  private static final Pattern OF_JVM =
      Pattern.compile("ForkJoinPool.*|timer\\d+|PostgreSQL-JDBC-.*|mariadb-.*");

  /** The SQLite driver's errors for the first and for later connections without its library. */
  private static final Pattern NO_SQLITE_LIBRARY =
      Pattern.compile("org\\.sqlite\\.NativeLibraryNotFound|UnsatisfiedLinkError.*org\\.sqlite");

  private final ThreadGroup threads = new ThreadGroup("rowan");
  private final CompletableFuture<List<URI>> serving = new CompletableFuture<>();
  private final CompletableFuture<Void> stop = new CompletableFuture<>();
  private final AtomicReference<@Nullable Throwable> failure = new AtomicReference<>();
  private final Thread owner;

  private ServerThread(ServerConfig config) {
    owner = Thread.ofPlatform().name("rowan-embedded").group(threads).unstarted(() -> run(config));
    // Libraries find their plugins through the context class loader, and new threads inherit it.
    owner.setContextClassLoader(ServerThread.class.getClassLoader());
  }

  /** Starts a server, and returns once it is serving clients. */
  public static ServerThread start(String... flags) {
    var rowan = new ServerThread(parse(flags));
    rowan.owner.start();
    try {
      rowan.serving.get();
      return rowan;
    } catch (ExecutionException e) {
      rowan.stopAndWait();
      Throwable cause = Objects.requireNonNullElse(e.getCause(), e);
      throw new IllegalStateException(explain(cause), cause);
    } catch (InterruptedException e) {
      rowan.stopAndWait();
      Thread.currentThread().interrupt();
      throw new IllegalStateException("interrupted while Rowan was starting", e);
    }
  }

  /**
   * Returns the reason for a failed startup. Only an embedded server unpacks SQLite's library, and
   * the driver's errors don't say why it may have failed to load.
   */
  private static @Nullable String explain(Throwable failure) {
    return Throwables.getCausalChain(failure).stream()
            .anyMatch(cause -> NO_SQLITE_LIBRARY.matcher(cause.toString()).find())
        ? "cannot load SQLite's native library. If the temporary directory is mounted with noexec"
            + " or is not writable, select another one with -Dorg.sqlite.tmpdir"
        : failure.getMessage();
  }

  private static ServerConfig parse(String... arguments) {
    try {
      Flags flags = Flags.read(Flags.arguments(List.of(arguments)), Map.of());
      for (Flag flag : OF_PROCESS) {
        FlagValue value = flags.given(flag);
        if (value != null) {
          throw value.error(
              " applies only to the rowan command: remove it"
                  + (flag.group == Flag.Group.LOGGING
                      ? ". An embedded server uses the application's SLF4J logging"
                      : ""));
        }
      }
      ServerConfig config = Options.server(flags, Map.of(), false);
      for (Flags.Note note : flags.notes()) {
        LOG.atWarn().addKeyValue(note.key(), note.value()).log(note.message());
      }
      return config;
    } catch (UsageException e) {
      throw new IllegalArgumentException(e.getMessage(), e);
    }
  }

  private void run(ServerConfig config) {
    try (Server server = Server.start(config, stop, this::fail)) {
      serving.complete(server.clientUrls());
      CompletableFuture.anyOf(stop, server.removed()).join();
    } catch (StartException | RuntimeException | Error e) {
      if (!serving.completeExceptionally(e)) {
        fail(e);
      }
    }
  }

  private void fail(Throwable cause) {
    if (failure.compareAndSet(null, cause)) {
      LOG.error("the store has failed; stopping the embedded server", cause);
    }
    stop.complete(null);
  }

  /** Returns the URLs on which the server accepts clients. */
  @Override
  public List<URI> get() {
    return serving.join();
  }

  @Override
  public void close() {
    stopAndWait();
    Throwable cause = failure.getAndSet(null);
    if (cause != null) {
      throw new IllegalStateException("Rowan's store failed: " + cause.getMessage(), cause);
    }
  }

  private void stopAndWait() {
    stop.complete(null);
    Uninterruptibles.joinUninterruptibly(owner);
    long end = System.nanoTime() + THREADS_END_MAX.toNanos();
    for (Thread left = anyThread();
        left != null && end - System.nanoTime() > 0;
        left = anyThread()) {
      Uninterruptibles.joinUninterruptibly(left, Duration.ofNanos(end - System.nanoTime()));
    }
  }

  private @Nullable Thread anyThread() {
    Thread[] live = new Thread[2 * threads.activeCount() + 1];
    int count = threads.enumerate(live);
    return Arrays.stream(live, 0, count)
        .filter(thread -> !OF_JVM.matcher(thread.getName()).matches())
        .findAny()
        .orElse(null);
  }
}
