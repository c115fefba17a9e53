package dev.rowan.server;

import dev.rowan.api.rpc.Readers;
import dev.rowan.server.config.ServerConfig;
import dev.rowan.store.apply.Change;
import dev.rowan.store.commit.Sequencer;
import dev.rowan.store.history.HistoryConfig;
import dev.rowan.store.history.HistoryExpiry;
import dev.rowan.store.history.PastStore;
import dev.rowan.store.resources.ResourceSizes;
import dev.rowan.store.resources.ResourceWrites;
import dev.rowan.store.resources.Resources;
import dev.rowan.telemetry.metrics.Metrics;
import java.time.Duration;
import java.util.List;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;

/** The parts of an instance that keep the store's past, read it, and count what fills the store. */
final class Past {
  final PastStore store;
  final Readers reads;
  final Resources resources;
  private final LoadedLog read;
  private final @Nullable HistoryConfig config;
  private final List<String> metricsPrefixes;
  private final Threads threads;
  private final ResourceSizes sizes;
  private final ResourceWrites writes = new ResourceWrites();

  Past(LoadedLog read, ServerConfig config, Threads threads) {
    this.read = read;
    this.config = config.history();
    this.metricsPrefixes = config.http().metricsPrefixes();
    this.threads = threads;
    Duration timeout = config.timing().requestTimeout();
    store = new PastStore(read.log(), read.state().index(), read.state().values(), this.config);
    reads = new Readers(threads.history, timeout);
    sizes = new ResourceSizes(read.log(), read.state().index(), threads.history, threads.timer);
    resources = new Resources(sizes, writes);
  }

  /** Whether /metrics, which needs no login, may name a key prefix. */
  private boolean isPublic(String prefix) {
    return !read.auth().current().enabled()
        || metricsPrefixes.stream().anyMatch(each -> each.equals("*") || prefix.startsWith(each));
  }

  /** Counts the changes of a commit. */
  void committed(List<Change> changes) {
    writes.committed(changes);
  }

  /**
   * Starts to keep rows, if the options say so, to expire them, and to count. Called before the
   * sequencer starts.
   *
   * @param responsible whether this instance is the first to delete what has expired
   */
  void start(Sequencer sequencer, BooleanSupplier responsible, Metrics metrics) {
    threads.every(ResourceSizes.PERIOD, sizes::check);
    threads.every(ResourceWrites.PERIOD, writes::note);
    metrics.gauges().bindResources(() -> resources.forMetrics(this::isPublic));
    if (read.kept() != null) {
      sequencer.keepIn(read.kept());
    }
    HistoryExpiry expiry =
        new HistoryExpiry(
            read.log(), config, sequencer, responsible, threads.history, threads.timer);
    expiry.check(); // the disk may be nearly full
    threads.every(HistoryExpiry.PERIOD, expiry::check);
    metrics.gauge("rowan_history_bytes", "Bytes of the history's keys and values.", expiry::bytes);
  }
}
