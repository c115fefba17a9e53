package dev.rowan.features.quorum;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.google.protobuf.ByteString;
import dev.rowan.base.etcd.Identity;
import dev.rowan.dialects.Head;
import dev.rowan.features.quorum.forward.PeerExchange;
import dev.rowan.features.quorum.members.LeaderTracker;
import dev.rowan.features.quorum.members.Membership;
import dev.rowan.features.quorum.members.QuorumMembers;
import dev.rowan.harness.Ports;
import dev.rowan.proto.etcdserverpb.ClusterGrpc;
import dev.rowan.proto.rowanpb.Member;
import dev.rowan.raft.Peer;
import dev.rowan.raft.RaftConfig;
import dev.rowan.raft.RaftException;
import dev.rowan.raft.RaftMember;
import dev.rowan.raft.member.RaftMembers;
import dev.rowan.store.host.Clock;
import dev.rowan.store.model.Term;
import dev.rowan.store.request.LinearizableRead;
import io.grpc.ManagedChannel;
import io.grpc.Server;
import io.grpc.inprocess.InProcessChannelBuilder;
import io.grpc.inprocess.InProcessServerBuilder;
import java.net.InetSocketAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ScheduledThreadPoolExecutor;
import java.util.concurrent.TimeUnit;

/**
 * An in-process quorum on the loopback interface. Each member has its own member list and Cluster
 * service.
 */
public final class MemberGroup implements AutoCloseable {
  public static final Duration WAIT_MAX = Duration.ofSeconds(60);
  private static final Duration HEARTBEAT = Duration.ofMillis(50);

  /**
   * The election timeout. A member is considered connected if it has responded within this time, so
   * the tests tolerate pauses of this length on a busy machine. Three election timeouts must be
   * less than {@link #REQUEST_TIMEOUT}, because a leaderless cluster takes that long to reject the
   * addition of a member.
   */
  private static final Duration ELECTION = Duration.ofMillis(1500);

  private static final Duration REQUEST_TIMEOUT = Duration.ofSeconds(6);
  private static final long CLUSTER_ID = 0xC1;

  private final Path directory;
  private final boolean strict;
  private final RaftConfig.Timing timing;
  private final List<Member> first = new ArrayList<>();
  private final Map<Long, InetSocketAddress> listens = new TreeMap<>();
  private final Map<Long, Running> running = new TreeMap<>();

  /** A running member. */
  public record Running(
      RaftMember raft,
      Membership membership,
      QuorumMembers members,
      ScheduledThreadPoolExecutor timer,
      Server server,
      ManagedChannel channel)
      implements AutoCloseable {

    public ClusterGrpc.ClusterBlockingStub cluster() {
      return ClusterGrpc.newBlockingStub(channel)
          .withDeadlineAfter(WAIT_MAX.toSeconds(), TimeUnit.SECONDS);
    }

    @Override
    public void close() {
      channel.shutdownNow();
      server.shutdownNow();
      timer.shutdownNow();
      raft.close();
    }
  }

  private MemberGroup(Path directory, boolean strict, Duration election) {
    this.directory = directory;
    this.strict = strict;
    timing = new RaftConfig.Timing(HEARTBEAT, election, Duration.ofSeconds(20));
  }

  /**
   * Starts a cluster of the given size, with ids starting at 1, and waits until all members have
   * published their names.
   */
  public static MemberGroup of(int members, Path directory) throws Exception {
    return of(members, directory, true);
  }

  public static MemberGroup of(int members, Path directory, boolean strict) throws Exception {
    return new MemberGroup(directory, strict, ELECTION).begin(members);
  }

  /**
   * Starts a cluster with an election timeout of 10 s. Even on a slow disk, the target of a
   * leadership transfer can then win its election before the old leader campaigns again. The first
   * election doesn't wait for this timeout.
   */
  public static MemberGroup ofLongElections(int members, Path directory) throws Exception {
    return new MemberGroup(directory, true, Duration.ofSeconds(10)).begin(members);
  }

  private MemberGroup begin(int members) throws Exception {
    for (long id = 1; id <= members; id++) {
      listens.put(id, Ports.freeAddress());
      first.add(Member.newBuilder().setId(id).setName("m" + id).addPeerUrls(url(id)).build());
    }
    for (long id = 1; id <= members; id++) {
      open(id, RaftConfig.Start.NEW);
    }
    awaitPublished(members);
    return this;
  }

  private void awaitPublished(int members) {
    await()
        .atMost(WAIT_MAX)
        .untilAsserted(() ->
            assertThat(running.values())
                .allSatisfy(one ->
                    assertThat(one.membership.view().members())
                        .filteredOn(member -> member.getClientUrlsCount() == 1)
                        .hasSize(members)));
  }

  /** Returns a peer URL on which nothing is listening. */
  public static String unusedPeerUrl() {
    return peerUrl(Ports.freeAddress());
  }

  /** Returns the peer URL for an address, such as that of a member that hasn't started yet. */
  public static String peerUrl(InetSocketAddress address) {
    return "http://" + address.getAddress().getHostAddress() + ":" + address.getPort();
  }

  public String url(long id) {
    return peerUrl(Objects.requireNonNull(listens.get(id)));
  }

  public Running open(long id, InetSocketAddress listen) throws Exception {
    listens.put(id, listen);
    return open(id, RaftConfig.Start.JOIN);
  }

  public Running open(long id, RaftConfig.Start start) throws Exception {
    Path home = Files.createDirectories(directory.resolve(Long.toHexString(id)));
    Membership membership =
        new Membership(start == RaftConfig.Start.JOIN ? List.of() : List.copyOf(first));
    LeaderTracker leaders = new LeaderTracker(Clock.SYSTEM);
    RaftMember raft =
        RaftMembers.open(
            config(id, home, start),
            new MemberMachine(membership),
            leaders,
            new PeerExchange(() -> ByteString.EMPTY));
    ScheduledThreadPoolExecutor timer = new ScheduledThreadPoolExecutor(1);
    QuorumMembers.Options options =
        new QuorumMembers.Options(
            id,
            "m" + id,
            () -> List.of("http://clients:" + Long.toUnsignedString(id)),
            () -> new Head(Head.FRESH_POSITION, 1, -1, 0, CLUSTER_ID),
            strict,
            1,
            timing.election(),
            REQUEST_TIMEOUT);
    QuorumMembers members =
        new QuorumMembers(options, raft, membership, leaders, this::call, timer);
    members.start((period, task) -> {
      var _ = timer.scheduleWithFixedDelay(task, 0, period.toMillis(), TimeUnit.MILLISECONDS);
    });
    Identity identity = members.identity(CLUSTER_ID, new Term());
    String name = InProcessServerBuilder.generateName();
    Server server =
        InProcessServerBuilder.forName(name)
            .directExecutor()
            .addService(
                members.guard(
                    members
                        .clusterService(identity, read -> whenCurrent(raft, timer, read))
                        .bindService()))
            .build()
            .start();
    Running one =
        new Running(
            raft,
            membership,
            members,
            timer,
            server,
            InProcessChannelBuilder.forName(name).directExecutor().build());
    running.put(id, one);
    return one;
  }

  private static void whenCurrent(
      RaftMember raft, ScheduledThreadPoolExecutor timer, LinearizableRead read) {
    var _ = raft.readIndex().thenAccept(index -> whenApplied(raft, timer, index, read));
  }

  private static void whenApplied(
      RaftMember raft, ScheduledThreadPoolExecutor timer, long index, LinearizableRead read) {
    if (raft.status().appliedIndex() >= index) {
      read.run();
    } else {
      var _ = timer.schedule(() -> whenApplied(raft, timer, index, read), 1, TimeUnit.MILLISECONDS);
    }
  }

  private CompletableFuture<ByteString> call(long id, ByteString change, Duration atMost) {
    Running one = running.get(id);
    return one == null
        ? CompletableFuture.failedFuture(new RaftException.NotSent("it is gone"))
        : one.members.decide(change);
  }

  private RaftConfig config(long id, Path home, RaftConfig.Start start) {
    List<Peer> peers =
        first.stream()
            .map(member -> new Peer(member.getId(), address(member.getId()), Peer.Role.VOTER))
            .toList();
    return new RaftConfig(
        CLUSTER_ID,
        id,
        home,
        Objects.requireNonNull(listens.get(id)),
        switch (start) {
          case NEW -> peers;
          case JOIN -> List.of();
          case FORCE_NEW -> peers.stream().filter(peer -> peer.id() == id).toList();
        },
        start,
        timing,
        RaftConfig.Limits.DEFAULT,
        null);
  }

  public String address(long id) {
    return url(id).substring("http://".length());
  }

  /** Changes the address on which a member listens the next time it is opened. */
  public void setListenAddress(long id, InetSocketAddress listen) {
    listens.put(id, listen);
  }

  public Running member(long id) {
    return Objects.requireNonNull(running.get(id));
  }

  public void close(long id) {
    Running one = running.remove(id);
    if (one != null) {
      one.close();
    }
  }

  /**
   * Waits until all running members agree on a leader that is itself running, and returns its id.
   */
  public long awaitLeader() {
    await()
        .atMost(WAIT_MAX)
        .untilAsserted(() -> {
          long leader =
              running.values().iterator().next().members.leadership().progress().leaderId();
          assertThat(running).containsKey(leader);
          assertThat(running.values())
              .allSatisfy(one ->
                  assertThat(one.members.leadership().progress().leaderId()).isEqualTo(leader));
          assertThat(member(leader).members.leadership().isLeader()).isTrue();
        });
    return running.values().iterator().next().members.leadership().progress().leaderId();
  }

  public long aFollower() {
    long leader = awaitLeader();
    return running.keySet().stream().filter(id -> id != leader).findFirst().orElseThrow();
  }

  /** Waits until a member has the given role in the Raft configuration of every running member. */
  public void awaitRole(long id, Peer.Role role) {
    await()
        .atMost(WAIT_MAX)
        .untilAsserted(() ->
            assertThat(running.values())
                .allSatisfy(one ->
                    assertThat(one.raft.peers())
                        .anyMatch(peer -> peer.id() == id && peer.role() == role)));
  }

  /** Waits until the leader considers a stopped member disconnected. */
  public void awaitDisconnected(long id) {
    await()
        .atMost(WAIT_MAX)
        .until(() ->
            running.values().stream()
                .flatMap(one -> one.raft.progress().stream())
                .anyMatch(progress ->
                    progress.peerId() == id
                        && progress.sinceContact().compareTo(timing.election()) > 0));
  }

  @Override
  public void close() {
    List<Thread> closing =
        running.values().stream().map(one -> Thread.ofVirtual().start(one::close)).toList();
    running.clear();
    for (Thread thread : closing) {
      try {
        thread.join();
      } catch (InterruptedException e) {
        throw new IllegalStateException(e);
      }
    }
  }
}
