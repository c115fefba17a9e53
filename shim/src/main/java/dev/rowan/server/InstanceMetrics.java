package dev.rowan.server;

import dev.rowan.base.etcd.KeyRange;
import dev.rowan.base.etcd.Version;
import dev.rowan.quorum.Quorum;
import dev.rowan.store.index.KeyIndex;
import dev.rowan.store.watch.WatchHub;
import dev.rowan.telemetry.metrics.Gauges;
import org.jspecify.annotations.Nullable;

/** Registers the gauges of an instance. */
final class InstanceMetrics {
  private InstanceMetrics() {}

  /**
   * Registers them, once, before the instance starts.
   *
   * @param quorum null for a database or a single file
   */
  static void bind(Instance instance, @Nullable Quorum quorum) {
    Gauges metrics = instance.metrics.gauges();
    metrics.bindQueue(instance.sequencer::queued, instance.sequencer::queuedBytes);
    metrics.bindLeases(instance.state::leases);
    metrics.bindValueCache(
        instance.state.values()::hits,
        instance.state.values()::misses,
        instance.state.values()::bytes);
    WatchHub hub = instance.hub;
    metrics.bindWatchers(
        () -> hub.counts().watchers(),
        () -> hub.counts().unsynced(),
        () -> hub.counts().lagRevisions());
    metrics.bindWatchQueue(() -> hub.counts().streams(), hub::queuedEvents);
    metrics.bindMember(instance.identity.memberId(), Version.ETCD);
    metrics.bindLeadership(instance.leadership);
    instance.metrics.gauge(
        "etcd_debugging_auth_revision",
        "The revision of users, roles and permissions.",
        () -> instance.authenticator.state().revision());
    bindKeys(instance, metrics);
    if (quorum == null) {
      metrics.bindNoPeers();
      metrics.bindPending(instance.sequencer::queued);
    } else {
      metrics.bindPending(() -> instance.sequencer.queued() + quorum.handedOver());
      quorum.bind(instance.metrics);
    }
  }

  private static void bindKeys(Instance instance, Gauges metrics) {
    KeyIndex index = instance.state.index();
    KeyRange all = KeyRange.all();
    metrics.bindIndex(() -> index.view().count(all.from(), all.to()));
    metrics.bindStore(
        () -> index.view().revision(),
        () -> index.view().compactRevision(),
        () -> instance.size.measured().bytes(),
        () -> instance.size.measured().bytesInUse());
  }
}
