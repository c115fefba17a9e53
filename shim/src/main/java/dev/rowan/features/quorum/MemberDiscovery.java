package dev.rowan.features.quorum;

import com.google.common.base.Stopwatch;
import com.google.protobuf.InvalidProtocolBufferException;
import dev.rowan.base.etcd.StartException;
import dev.rowan.proto.rowanpb.Members;
import dev.rowan.raft.DiscoveredMember;
import dev.rowan.raft.PeerAddress;
import dev.rowan.raft.PeerTls;
import dev.rowan.raft.RaftConfig;
import dev.rowan.raft.RaftException;
import dev.rowan.raft.member.RaftMembers;
import dev.rowan.support.CloseStack;
import java.time.Duration;
import java.util.HashSet;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Fetches the member list from a cluster's members over the network. Gives up when the process is
 * asked to stop. Used by one thread, and blocks that thread.
 */
final class MemberDiscovery implements Bootstrap.MemberListQuery {
  private static final Logger LOG = LoggerFactory.getLogger(MemberDiscovery.class);

  /**
   * How long to wait for a response after another member or its proxy has accepted the connection.
   * A busy member may take seconds to respond. Without its response, a member that has lost its log
   * could start and vote twice.
   *
   * <p>The timeout doesn't delay members that start at the same time, because each one either
   * refuses the connection or immediately replies that it is starting.
   */
  private static final Duration RESPONSE_TIMEOUT = Duration.ofSeconds(5);

  /** How long a joining member keeps asking the others. etcd uses the same value. */
  private static final Duration JOIN_TIMEOUT = Duration.ofSeconds(10);

  /** The delay before all members are queried again. */
  private static final Duration RETRY_AFTER = Duration.ofMillis(200);

  private final @Nullable PeerTls tls;
  private final CompletableFuture<Void> stopAsked;
  private final Set<PeerAddress> warnedAddresses = new HashSet<>();
  private final Stopwatch stopwatch = Stopwatch.createStarted();

  /**
   * Creates a client for querying the other members.
   *
   * @param tls null if this member has no certificate
   * @param stopAsked completed when the process must stop
   */
  MemberDiscovery(@Nullable PeerTls tls, CompletableFuture<Void> stopAsked) {
    this.tls = tls;
    this.stopAsked = stopAsked;
  }

  @Override
  public Bootstrap.@Nullable ClusterInfo ask(PeerAddress address)
      throws StartException, InterruptedException {
    if (address.secure() && tls == null) {
      if (warnedAddresses.add(address)) {
        LOG.atWarn()
            .addKeyValue("address", address.endpoint())
            .log(
                "another member requires TLS; set --peer-cert-file and --peer-key-file to "
                    + "reach it");
      }
      return null;
    }
    try {
      DiscoveredMember found =
          RaftMembers.discover(
              address.endpoint(), address.secure() ? tls : null, RESPONSE_TIMEOUT, stopAsked);
      return new Bootstrap.ClusterInfo(found.clusterId(), Members.parseFrom(found.description()));
    } catch (RaftException.NotDiscovered | InvalidProtocolBufferException e) {
      if (stopAsked.isDone()) {
        throw stopped();
      }
      LOG.atDebug()
          .addKeyValue("address", address.endpoint())
          .addKeyValue("reason", e.getMessage())
          .log("no member responded at this address");
      return null;
    }
  }

  @Override
  public boolean awaitRetry() throws StartException, InterruptedException {
    if (stopwatch.elapsed().compareTo(JOIN_TIMEOUT) >= 0) {
      return false;
    }
    pause();
    return true;
  }

  @Override
  public void pause() throws StartException, InterruptedException {
    try {
      stopAsked.get(RETRY_AFTER.toMillis(), TimeUnit.MILLISECONDS);
      throw stopped();
    } catch (TimeoutException e) {
      // The process was not asked to stop during the pause.
    } catch (ExecutionException e) {
      throw new IllegalStateException(e);
    }
  }

  @Override
  public CloseStack announce(RaftConfig self) throws StartException {
    try {
      return RaftMembers.announce(self);
    } catch (RaftException.AddressUnusable e) {
      throw new StartException("--listen-peer-urls: " + e.getMessage(), e);
    }
  }

  private static StartException stopped() {
    return new StartException("asked to stop while waiting for the other members");
  }
}
