package dev.rowan.raft;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.google.protobuf.ByteString;
import dev.rowan.harness.Ports;
import dev.rowan.raft.member.RaftMembers;
import java.net.InetSocketAddress;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * A test cluster whose members run in this process and communicate over loopback. Each member has a
 * {@link Ledger} as its state machine, and ids start at 1.
 */
public final class Cluster implements AutoCloseable {
  public static final long ID = 0xC1L;
  public static final Duration PATIENCE = Duration.ofSeconds(20);

  /**
   * Timing with quick elections. The proposal timeout spans several elections, because each vote
   * takes a few fsyncs.
   */
  public static final RaftConfig.Timing QUICK =
      new RaftConfig.Timing(Duration.ofMillis(50), Duration.ofMillis(500), PATIENCE);

  /** Timing for tests that wait for a proposal or a read to time out. */
  public static final RaftConfig.Timing IMPATIENT =
      new RaftConfig.Timing(Duration.ofMillis(50), Duration.ofSeconds(1), Duration.ofSeconds(5));

  /** Timing under which the leader keeps its leadership even if its connections break briefly. */
  public static final RaftConfig.Timing PATIENT =
      new RaftConfig.Timing(Duration.ofMillis(50), Duration.ofSeconds(5), PATIENCE);

  private static final RaftConfig.Timing LONG_ELECTIONS =
      new RaftConfig.Timing(Duration.ofMillis(100), Duration.ofSeconds(10), PATIENCE);

  /** A timeout longer than that of any proposal, read or membership change. */
  private static final Duration RESPONSE_TIMEOUT = PATIENCE.multipliedBy(2);

  private final Path dir;
  private RaftConfig.Limits limits;
  private RaftConfig.Timing timing = QUICK;
  private Duration patience = PATIENCE;
  private final @Nullable PeerTls tls;
  private final List<Peer> initialPeers = new ArrayList<>();
  private final Map<Long, InetSocketAddress> listens = new TreeMap<>();
  private final Map<Long, List<RaftConfig.Listener>> listeners = new TreeMap<>();
  private final PeerDirectory directory = new PeerDirectory(List.of());
  private final Map<Long, RaftMember> members = new TreeMap<>();
  private final Map<Long, Ledger> ledgers = new TreeMap<>();
  private final Map<Long, EchoHandler> asked = new ConcurrentHashMap<>();

  public Cluster(Path dir) {
    this(dir, RaftConfig.Limits.DEFAULT, null);
  }

  public Cluster(Path dir, RaftConfig.Limits limits, @Nullable PeerTls tls) {
    this.dir = dir;
    this.limits = limits;
    this.tls = tls;
  }

  /** Starts a cluster with the given number of initial members. */
  public static Cluster of(int members, Path dir) throws Exception {
    return new Cluster(dir).begin(members);
  }

  public Cluster begin(int count) throws Exception {
    for (long id = 1; id <= count; id++) {
      register(id, Ports.freeAddress());
    }
    for (long id = 1; id <= count; id++) {
      open(id, RaftConfig.Start.NEW);
    }
    awaitLeader();
    return this;
  }

  /** Sets the timing for members that are opened after this call. */
  public Cluster timing(RaftConfig.Timing other) {
    timing = other;
    return this;
  }

  /** Sets the limits for members that are opened after this call. */
  public Cluster limits(RaftConfig.Limits other) {
    limits = other;
    return this;
  }

  /**
   * Sets an election timeout of 10 s for members that are opened after this call. That is long
   * enough for a leadership transfer to finish on a slow disk before the old leader campaigns
   * again. The first election still starts immediately, but if it fails, the next one starts up to
   * 20 s later.
   */
  public Cluster longElections() {
    timing = LONG_ELECTIONS;
    patience = Duration.ofSeconds(90);
    return this;
  }

  /**
   * Registers an initial member, using the given address as both its listen address and its
   * advertised address.
   */
  public void register(long id, InetSocketAddress address) {
    register(id, address, address);
  }

  public void register(long id, InetSocketAddress listen, InetSocketAddress reached) {
    listens.put(id, listen);
    initialPeers.add(new Peer(id, text(reached), Peer.Role.VOTER));
  }

  public void register(long id, String place) {
    initialPeers.add(new Peer(id, place, Peer.Role.VOTER));
  }

  public static String text(InetSocketAddress address) {
    return address.getAddress().getHostAddress() + ":" + address.getPort();
  }

  public Path dir(long id) {
    return dir.resolve("m" + id);
  }

  public InetSocketAddress listen(long id) {
    return listens.computeIfAbsent(id, unknown -> Ports.freeAddress());
  }

  /** Sets the listeners that a member uses from its next startup onwards. */
  public void listen(long id, RaftConfig.Listener... all) {
    listeners.put(id, List.of(all));
  }

  /** Returns the peer directory, which all members share. */
  public PeerDirectory directory() {
    return directory;
  }

  public RaftConfig config(long id, RaftConfig.Start start) {
    List<RaftConfig.Listener> own =
        listeners.getOrDefault(id, List.of(new RaftConfig.Listener(listen(id), tls != null)));
    List<Peer> peers = start == RaftConfig.Start.JOIN ? List.of() : initialPeers;
    return new RaftConfig(ID, id, dir(id), own, peers, start, timing, limits, tls, directory);
  }

  public RaftMember open(long id, RaftConfig.Start start) throws Exception {
    return open(id, start, ledger -> {});
  }

  /** Opens a member, first letting {@code configureLedger} configure its ledger. */
  public RaftMember open(long id, RaftConfig.Start start, Consumer<Ledger> configureLedger)
      throws Exception {
    RaftConfig config = config(id, start);
    java.nio.file.Files.createDirectories(dir(id));
    Ledger ledger = new Ledger(dir(id).resolve("ledger"));
    configureLedger.accept(ledger);
    RaftMember member = RaftMembers.open(config, ledger, (term, leader) -> {}, asked(id));
    members.put(id, member);
    ledgers.put(id, ledger);
    return member;
  }

  public void close(long id) {
    RaftMember member = members.remove(id);
    if (member != null) {
      member.close();
    }
  }

  public RaftMember member(long id) {
    return java.util.Objects.requireNonNull(members.get(id));
  }

  public Ledger ledger(long id) {
    return java.util.Objects.requireNonNull(ledgers.get(id));
  }

  /**
   * Returns the member's handler for calls from other members. The handler is retained across
   * restarts.
   */
  public EchoHandler asked(long id) {
    return asked.computeIfAbsent(id, EchoHandler::new);
  }

  public String address(long id) {
    return text(java.util.Objects.requireNonNull(listens.get(id)));
  }

  public java.util.Set<Long> open() {
    return members.keySet();
  }

  /** Waits until all open members agree on a leader that is itself open, and returns its id. */
  public long awaitLeader() {
    return await()
        .atMost(patience)
        .pollInterval(Duration.ofMillis(5))
        .until(this::leader, leader -> leader != 0);
  }

  /**
   * Returns the leader's id, or 0 unless all open members agree on a leader that is itself open.
   */
  private long leader() {
    List<Long> known =
        members.values().stream().map(each -> each.status().leaderId()).distinct().toList();
    long leader = known.getFirst();
    boolean leads =
        known.size() == 1 && members.containsKey(leader) && member(leader).status().leader();
    return leads ? leader : 0;
  }

  /** Adds an open member as a learner, and promotes it. */
  public void addVoter(long id) throws Exception {
    RaftMember asked =
        await()
            .until(
                () ->
                    members.values().stream().filter(member -> member.status().leader()).findAny(),
                Optional::isPresent)
            .orElseThrow();
    get(asked.addLearner(id, address(id)));
    get(asked.promote(id));
  }

  public long aFollower() {
    long leader = awaitLeader();
    return members.keySet().stream().filter(id -> id != leader).findFirst().orElseThrow();
  }

  public CompletableFuture<LogPosition> propose(long id, String text) {
    return member(id).propose(ByteString.copyFromUtf8(text));
  }

  /** Proposes an entry on the current leader, and retries if the entry is known to be lost. */
  public LogPosition write(String text) throws Exception {
    long end = System.nanoTime() + PATIENCE.toNanos();
    while (true) {
      try {
        return get(propose(awaitLeader(), text));
      } catch (ExecutionException e) {
        if (!RaftException.NotDone.isCauseOf(e) || System.nanoTime() - end > 0) {
          throw e;
        }
      }
    }
  }

  public static <T> T get(CompletableFuture<T> future) throws Exception {
    return future.get(RESPONSE_TIMEOUT.toSeconds(), TimeUnit.SECONDS);
  }

  /** Waits until a member has applied an entry from a term later than {@code term}. */
  public void awaitTermAfter(long term, long id) {
    await().atMost(PATIENCE).until(() -> ledger(id).position().term() > term);
  }

  /** Waits until all open members have applied the same entries, including {@code text}. */
  public void awaitReplicated(String text) {
    await()
        .atMost(PATIENCE)
        .pollInterval(Duration.ofMillis(5))
        .untilAsserted(() -> {
          List<String> some = ledger(members.keySet().iterator().next()).texts();
          assertThat(some).contains(text);
          for (long id : members.keySet()) {
            assertThat(ledger(id).texts()).as("member %s", id).isEqualTo(some);
          }
        });
  }

  /** Closes all members concurrently. */
  @Override
  public void close() {
    List<Thread> closing =
        members.values().stream().map(member -> Thread.ofVirtual().start(member::close)).toList();
    members.clear();
    for (Thread thread : closing) {
      try {
        thread.join();
      } catch (InterruptedException e) {
        throw new IllegalStateException(e);
      }
    }
  }
}
