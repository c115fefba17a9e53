package dev.rowan.embed;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import java.io.IOException;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.extension.AfterAllCallback;
import org.junit.jupiter.api.extension.AfterEachCallback;
import org.junit.jupiter.api.extension.BeforeAllCallback;
import org.junit.jupiter.api.extension.BeforeEachCallback;
import org.junit.jupiter.api.extension.ExtensionContext;

/**
 * A JUnit extension that runs an empty store on a free port. If the extension is registered in a
 * static field, all tests of the class share one server. If it is registered in an instance field,
 * each test gets its own server.
 *
 * <pre>
 * &#64;RegisterExtension static final RowanExtension ROWAN = new RowanExtension();
 * </pre>
 */
public final class RowanExtension
    implements BeforeAllCallback, BeforeEachCallback, AfterEachCallback, AfterAllCallback {
  /** Matches the flags that specify the store's location. */
  private static final Pattern LOCATION = Pattern.compile("--?(endpoint|data-dir)(=.*)?");

  private final List<String> flags;
  private volatile @Nullable Running running;

  /**
   * A running server, and the test class or test that it was started for.
   *
   * @param directory a temporary directory, which contains the store unless the flags specify
   *     another location
   */
  private record Running(EmbeddedRowan rowan, Path directory, String scope) {}

  /** Whether a test has stopped the server. */
  @GuardedBy("this")
  private boolean stopped;

  /**
   * Creates the extension.
   *
   * @param flags the same flags as for {@link EmbeddedRowan#start}. By default, the store is in a
   *     temporary directory and is not synced to disk
   */
  public RowanExtension(String... flags) {
    this.flags = List.of(flags);
  }

  /**
   * Returns the URL on which the server accepts clients. The URL stays the same after {@link
   * #stop}.
   */
  public URI clientUrl() {
    return running().rowan.clientUrl();
  }

  /** Stops the server but keeps its data, for example to test how a client reconnects. */
  public synchronized void stop() {
    EmbeddedRowan rowan = running().rowan;
    stopped = true;
    rowan.close();
  }

  /**
   * Restarts a stopped server on the same ports. This also happens automatically before the next
   * test.
   */
  public synchronized void start() {
    Running before = running();
    if (stopped) {
      List<String> all = flags(before.directory);
      all.add(
          "--listen-client-urls="
              + before.rowan.clientUrls().stream()
                  .map(URI::toString)
                  .collect(Collectors.joining(",")));
      running =
          new Running(
              EmbeddedRowan.start(all.toArray(String[]::new)), before.directory, before.scope);
      stopped = false;
    }
  }

  private Running running() {
    Running now = running;
    if (now == null) {
      throw new IllegalStateException(
          "Rowan is not running: put @RegisterExtension on the field, and call this in a test");
    }
    return now;
  }

  @Override
  public void beforeAll(ExtensionContext context) throws IOException {
    begin(context);
  }

  @Override
  public void beforeEach(ExtensionContext context) throws IOException {
    begin(context);
  }

  @Override
  public void afterEach(ExtensionContext context) throws IOException {
    end(context);
  }

  @Override
  public void afterAll(ExtensionContext context) throws IOException {
    end(context);
  }

  private List<String> flags(Path directory) {
    List<String> all = new ArrayList<>(List.of("--listen-client-urls=http://127.0.0.1:0"));
    if (flags.stream().noneMatch(LOCATION.asMatchPredicate())) {
      all.addAll(List.of("--data-dir=" + directory, "--unsafe-no-fsync"));
    } else {
      all.add("--state-dir=" + directory);
    }
    // The user's flags come last because the last value of a flag takes precedence.
    all.addAll(flags);
    return all;
  }

  private synchronized void begin(ExtensionContext context) throws IOException {
    if (running != null) {
      start();
      return;
    }
    Path directory = Files.createTempDirectory("rowan");
    List<String> all = flags(directory);
    try {
      running =
          new Running(
              EmbeddedRowan.start(all.toArray(String[]::new)), directory, context.getUniqueId());
    } catch (RuntimeException e) {
      delete(directory);
      throw e;
    }
  }

  private synchronized void end(ExtensionContext context) throws IOException {
    Running now = running;
    if (now != null && now.scope.equals(context.getUniqueId())) {
      running = null;
      stopped = false;
      try {
        now.rowan.close();
      } finally {
        delete(now.directory);
      }
    }
  }

  private static void delete(Path directory) throws IOException {
    try (Stream<Path> files = Files.walk(directory)) {
      for (Path file : files.sorted(Comparator.reverseOrder()).toList()) {
        Files.delete(file);
      }
    }
  }
}
