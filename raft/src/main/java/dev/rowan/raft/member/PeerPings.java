package dev.rowan.raft.member;

import dev.rowan.raft.RaftConfig;
import dev.rowan.raft.RaftMetrics;
import dev.rowan.raft.files.Peers;
import dev.rowan.raft.ratis.RatisState;
import dev.rowan.raft.transport.Frame;
import dev.rowan.raft.transport.Payload;
import dev.rowan.raft.transport.PeerLinks;
import java.time.Duration;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Pings the other members periodically, and logs a warning when one stops responding. Runs on the
 * Raft thread.
 */
final class PeerPings {
  private static final Logger LOG = LoggerFactory.getLogger(PeerPings.class);

  /** The interval between pings of a member, which is the same as in etcd. */
  private static final Duration PERIOD = Duration.ofSeconds(4);

  /**
   * The number of consecutive missed pings after which a warning is logged. One miss is tolerated
   * because the first ping may be sent before the member has started.
   */
  private static final int MISSED_MAX = 2;

  private final RatisState leadership;
  private final PeerLinks links;
  private final RaftMetrics measures;
  private final Duration atMost;
  private final Map<Long, Integer> missed = new ConcurrentHashMap<>();

  PeerPings(RaftConfig config, RatisState leadership, PeerLinks links, RaftMetrics measures) {
    this.leadership = leadership;
    this.links = links;
    this.measures = measures;
    atMost = config.timing().election();
  }

  void start(ScheduledExecutorService timer) {
    var _ =
        timer.scheduleWithFixedDelay(this::pingAll, 0, PERIOD.toMillis(), TimeUnit.MILLISECONDS);
  }

  /** Pings all other members. Exceptions are caught because they would cancel the periodic task. */
  private void pingAll() {
    try {
      leadership.members().others(leadership.memberId()).forEach(this::ping);
    } catch (RuntimeException e) {
      LOG.error("failed to ping the other members", e);
    }
  }

  private void ping(long peerId) {
    long sent = System.nanoTime();
    var _ =
        links
            .call(peerId, Frame.PING, Payload.EMPTY, atMost, body -> true)
            .whenComplete((answered, thrown) -> {
              measures.of(peerId).connected(thrown == null);
              if (thrown == null) {
                measures.observer().pingCompleted(peerId, System.nanoTime() - sent);
                answered(peerId);
              } else {
                missed(peerId, thrown);
              }
            });
  }

  private void missed(long peerId, Throwable thrown) {
    if (missed.merge(peerId, 1, Integer::sum) == MISSED_MAX) {
      LOG.atWarn()
          .addKeyValue("member", Peers.id(peerId).toString())
          .addKeyValue("address", links.address(peerId))
          .addKeyValue("error", thrown.getMessage())
          .log("another member is unreachable");
    }
  }

  private void answered(long peerId) {
    Integer before = missed.remove(peerId);
    if (before != null && before >= MISSED_MAX) {
      LOG.atInfo()
          .addKeyValue("member", Peers.id(peerId).toString())
          .addKeyValue("address", links.address(peerId))
          .log("another member is reachable again");
    }
  }
}
