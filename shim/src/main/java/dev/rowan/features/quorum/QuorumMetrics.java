package dev.rowan.features.quorum;

import dev.rowan.features.quorum.members.Membership;
import dev.rowan.raft.RaftMetrics;
import dev.rowan.raft.RaftMetrics.PeerTraffic;
import dev.rowan.telemetry.metrics.Metrics;
import io.prometheus.metrics.core.datapoints.DistributionDataPoint;
import io.prometheus.metrics.core.metrics.CounterWithCallback;
import io.prometheus.metrics.core.metrics.GaugeWithCallback;
import io.prometheus.metrics.core.metrics.Histogram;
import io.prometheus.metrics.model.registry.PrometheusRegistry;
import java.util.function.BiConsumer;
import java.util.function.LongSupplier;
import java.util.function.ToLongFunction;

/**
 * The metrics of a quorum member, under the names that etcd uses (H-7, H-8). An etcd counter whose
 * name doesn't end in "_total" is exported as a gauge.
 */
final class QuorumMetrics implements RaftMetrics.Observer {
  private static final String TO = "To";
  private static final String FROM = "From";
  private static final double NANOS_PER_SECOND = 1e9;

  private final Metrics metrics;
  private final PrometheusRegistry registry;
  private final long self;
  private final Membership membership;
  private final RaftMetrics measures;
  private final Histogram roundTripSeconds;
  private final DistributionDataPoint snapshotSaveSeconds;
  private final DistributionDataPoint snapshotSyncSeconds;

  QuorumMetrics(Metrics metrics, long self, Membership membership, RaftMetrics measures) {
    this.metrics = metrics;
    registry = metrics.registry();
    this.self = self;
    this.membership = membership;
    this.measures = measures;
    roundTripSeconds =
        histogram(
                "etcd_network_peer_round_trip_time_seconds",
                "Round-trip time of a ping to a member, including time queued behind other"
                    + " requests.",
                1e-4,
                16)
            .labelNames(TO)
            .register(registry);
    snapshotSaveSeconds =
        histogram(
                "etcd_snap_db_save_total_duration_seconds",
                "Time taken to receive and save a snapshot from another member.",
                0.1,
                10)
            .register(registry);
    snapshotSyncSeconds =
        histogram(
                "etcd_snap_db_fsync_duration_seconds",
                "Time taken to fsync a snapshot received from another member.",
                1e-3,
                14)
            .register(registry);
  }

  private static Histogram.Builder histogram(String name, String help, double first, int count) {
    return Histogram.builder()
        .withoutExemplars()
        .name(name)
        .help(help)
        .classicOnly()
        .classicExponentialUpperBounds(first, 2, count);
  }

  void bind(QuorumMachine machine) {
    reads();
    elections();
    peers();
    snapshots();
    gauge(
        "etcd_server_snapshot_apply_in_progress_total",
        "1 while a snapshot from another member is being installed, else 0.",
        () -> machine.installing() ? 1 : 0);
    metrics.reportLogAndFileSeparately();
    machine.setCommitObserver(metrics::fileWritten);
    measures.setObserver(this);
  }

  private void reads() {
    counter(
        "etcd_server_read_indexes_failed_total",
        "Read index requests that got no response from a leader in time.",
        measures::readsFailed);
    counter(
        "etcd_server_slow_read_indexes_total",
        "Read index requests that took more than half a second.",
        measures::readsSlow);
  }

  private void elections() {
    counter(
        "rowan_early_elections_total",
        "Elections that this member started early because it detected that the leader's "
            + "process had exited.",
        measures::earlyElections);
  }

  private void peers() {
    peerCounter(
        "etcd_network_peer_sent_bytes_total",
        "Bytes sent to other members.",
        TO,
        PeerTraffic::bytesSent);
    peerCounter(
        "etcd_network_peer_received_bytes_total",
        "Bytes received from other members.",
        FROM,
        PeerTraffic::bytesReceived);
    peerCounter(
        "etcd_network_peer_sent_failures_total",
        "Messages to members that could not be sent, or got no reply in time.",
        TO,
        PeerTraffic::sendFailures);
    peerCounter(
        "etcd_network_peer_received_failures_total",
        "Messages from members that could not be read.",
        FROM,
        PeerTraffic::receiveFailures);
    GaugeWithCallback.builder()
        .name("etcd_network_known_peers")
        .help("1 for each known member.")
        .labelNames("Local", "Remote")
        .callback(gauge ->
            membership
                .view()
                .members()
                .forEach(member -> gauge.call(1, hex(self), hex(member.getId()))))
        .register(registry);
    GaugeWithCallback.builder()
        .name("etcd_network_active_peers")
        .help("1 if the member responded to the last ping, else 0.")
        .labelNames("Local", "Remote")
        .callback(gauge ->
            measures
                .peers()
                .forEach((id, peer) -> gauge.call(peer.connected() ? 1 : 0, hex(self), hex(id))))
        .register(registry);
  }

  private void snapshots() {
    peerSnapshotGauge(
        "send_success", "Snapshots sent successfully.", TO, PeerTraffic::snapshotsSent);
    peerSnapshotGauge(
        "send_failures",
        "Snapshots that could not be sent completely.",
        TO,
        PeerTraffic::snapshotSendFailures);
    peerSnapshotGauge(
        "send_inflights_total",
        "Snapshots currently being sent.",
        TO,
        PeerTraffic::snapshotsInFlight);
    peerSnapshotGauge(
        "receive_success",
        "Snapshots received successfully.",
        FROM,
        PeerTraffic::snapshotsReceived);
    peerSnapshotGauge(
        "receive_failures",
        "Snapshots that could not be received.",
        FROM,
        PeerTraffic::snapshotReceiveFailures);
  }

  private static String hex(long id) {
    return Long.toHexString(id);
  }

  private void peerCounter(
      String name, String help, String label, ToLongFunction<PeerTraffic> value) {
    CounterWithCallback.builder()
        .name(name)
        .help(help)
        .labelNames(label)
        .callback(counter -> reportEachPeer(value, counter::call))
        .register(registry);
  }

  private void peerSnapshotGauge(
      String name, String help, String label, ToLongFunction<PeerTraffic> value) {
    GaugeWithCallback.builder()
        .name("etcd_network_snapshot_" + name)
        .help(help)
        .labelNames(label)
        .callback(gauge -> reportEachPeer(value, gauge::call))
        .register(registry);
  }

  private void reportEachPeer(
      ToLongFunction<PeerTraffic> value, BiConsumer<Double, String> report) {
    measures
        .peers()
        .forEach((id, peer) -> report.accept((double) value.applyAsLong(peer), hex(id)));
  }

  private void counter(String name, String help, LongSupplier value) {
    CounterWithCallback.builder()
        .name(name)
        .help(help)
        .callback(counter -> counter.call((double) value.getAsLong()))
        .register(registry);
  }

  private void gauge(String name, String help, LongSupplier value) {
    metrics.gauge(name, help, value);
  }

  @Override
  public void synced(long nanos) {
    metrics.logSynced(nanos);
  }

  @Override
  public void pingCompleted(long peerId, long nanos) {
    roundTripSeconds.labelValues(hex(peerId)).observe(nanos / NANOS_PER_SECOND);
  }

  @Override
  public void received(long nanos, long syncNanos) {
    snapshotSaveSeconds.observe(nanos / NANOS_PER_SECOND);
    snapshotSyncSeconds.observe(syncNanos / NANOS_PER_SECOND);
  }
}
