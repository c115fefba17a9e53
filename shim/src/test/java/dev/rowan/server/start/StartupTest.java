package dev.rowan.server.start;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatCode;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.rowan.api.http.StartPages;
import dev.rowan.base.etcd.StartException;
import dev.rowan.cli.CommandLine;
import dev.rowan.cli.Invocation;
import dev.rowan.server.config.ServerConfig;
import dev.rowan.store.InstanceCluster;
import dev.rowan.store.Store;
import dev.rowan.store.commit.SmallStore;
import dev.rowan.store.host.Host;
import dev.rowan.telemetry.metrics.HealthMetrics;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Tests startup when another process changes the data after Rowan has inspected it, but before
 * Rowan has locked the store.
 */
class StartupTest {
  @TempDir Path directory;

  private interface Change {
    void make() throws Exception;
  }

  /** Runs the startup of {@code rowan kine}, and returns the store's revision. */
  private long start(Change beforeFirstLock) throws Exception {
    List<String> arguments = Fixtures.asKine(directory.resolve("state.db"));
    ServerConfig config =
        ((Invocation.Serve) CommandLine.parse(arguments, Map.of(), false)).config();
    Host host = SmallStore.host();
    var registry = host.metrics().registry();
    var pages = new StartPages(new HealthMetrics(registry), registry, Runnable::run);
    var changed = new AtomicBoolean();
    Startup.Opener opener =
        endpoint -> {
          if (!changed.getAndSet(true)) {
            assertThatCode(beforeFirstLock::make).doesNotThrowAnyException();
          }
          var cluster = new InstanceCluster("a", "", List::of);
          return Store.load(endpoint.open(true), config.store(), host, cluster);
        };
    try (Store store =
        new Startup(config, null, host.memory(), pages, new CompletableFuture<>())
            .run(opener, null)) {
      return store.head().revision();
    }
  }

  @Test
  void storeThatAppearsAfterPlanningIsServedInsteadOfAnEmptyStore() throws Exception {
    assertThat(start(() -> Fixtures.store(directory.resolve("state.db.rowan"), "late")))
        .isEqualTo(3);
  }

  @Test
  void startupIsRefusedIfKineWritesAfterPlanning() throws Exception {
    Path file = directory.resolve("state.db");
    Fixtures.store(file, "store");

    assertThatThrownBy(() -> start(() -> Fixtures.kine(file, 1)))
        .isInstanceOf(StartException.class)
        .hasMessageStartingWith("two locations could contain the store");
  }
}
