package dev.rowan.server;

import dev.rowan.base.etcd.Identity;
import dev.rowan.dialects.History;
import dev.rowan.dialects.LogException;
import dev.rowan.dialects.RevisionLog;
import dev.rowan.quorum.Quorum;
import dev.rowan.server.config.ServerConfig;
import dev.rowan.store.apply.StoreState;
import dev.rowan.store.apply.ValueCache;
import dev.rowan.store.auth.AuthStore;
import dev.rowan.store.auth.SimpleTokens;
import dev.rowan.store.cluster.Instances;
import dev.rowan.store.history.HistoryConfig;
import dev.rowan.store.maintenance.StoreSize;
import java.net.URI;
import java.util.List;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A revision log and the state that was read from it: an {@link Instance} begins with it.
 *
 * @param memberId this instance's id
 * @param instances the instances that share the log
 * @param auth users, roles and permissions, which are part of the state
 * @param size the size of the log's database
 * @param kept where pruned rows go; null if they are deleted
 */
record LoadedLog(
    RevisionLog log,
    long memberId,
    Instances instances,
    AuthStore auth,
    StoreState state,
    StoreSize size,
    @Nullable History kept) {
  private static final Logger LOG = LoggerFactory.getLogger(LoadedLog.class);

  /**
   * Reads a log. Blocks.
   *
   * @param quorum null for a database or a single file
   * @param clientUrls where clients reach this instance
   */
  static LoadedLog read(
      RevisionLog log,
      @Nullable Quorum quorum,
      ServerConfig config,
      Supplier<List<String>> clientUrls)
      throws LogException {
    HistoryConfig history = config.history();
    History kept = history == null ? null : log.keepHistory(history.keys().excluded());
    long clusterId = log.head().clusterId();
    long memberId =
        quorum == null
            ? Identity.memberId(clusterId, distinctName(log, config))
            : quorum.memberId();
    // Before the log is read, because from now on the other instances don't prune rows that this
    // one hasn't read.
    Instances instances = Instances.join(log, memberId, config.name(), clientUrls);
    long started = System.nanoTime();
    AuthStore auth =
        new AuthStore(
            new SimpleTokens(config.auth().simpleTokenTtl(), System::nanoTime, log.shared()));
    StoreState state =
        StoreState.load(
            log, new ValueCache(log), auth, System::nanoTime, config.timing().electionTimeout());
    LOG.atInfo()
        .addKeyValue("revision", state.head().revision())
        .addKeyValue("compactRevision", state.head().compactRevision())
        .addKeyValue("millis", (System.nanoTime() - started) / 1_000_000)
        .log("read the log");
    return new LoadedLog(log, memberId, instances, auth, state, new StoreSize(log), kept);
  }

  /** Instances that share a log may all have the default name, so their URLs tell them apart. */
  private static String distinctName(RevisionLog log, ServerConfig config) {
    ServerConfig.Addresses addresses = config.addresses();
    List<URI> urls = addresses.advertise().isEmpty() ? addresses.listen() : addresses.advertise();
    return log.shared() ? config.name() + urls : config.name();
  }
}
