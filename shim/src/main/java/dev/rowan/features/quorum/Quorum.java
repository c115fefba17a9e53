package dev.rowan.features.quorum;

import com.google.protobuf.ByteString;
import dev.rowan.base.etcd.Identity;
import dev.rowan.base.etcd.StartException;
import dev.rowan.dialects.LogException;
import dev.rowan.features.quorum.forward.CommandRelay;
import dev.rowan.features.quorum.forward.PeerClient;
import dev.rowan.features.quorum.forward.PeerExchange;
import dev.rowan.features.quorum.members.LeaderTracker;
import dev.rowan.features.quorum.members.Membership;
import dev.rowan.features.quorum.members.QuorumMembers;
import dev.rowan.proto.rowanpb.Entry;
import dev.rowan.proto.rowanpb.Member;
import dev.rowan.proto.rowanpb.Members;
import dev.rowan.proto.rowanpb.Note;
import dev.rowan.raft.LogPosition;
import dev.rowan.raft.MemberIdentity;
import dev.rowan.raft.PeerAddress;
import dev.rowan.raft.PeerTls;
import dev.rowan.raft.RaftConfig;
import dev.rowan.raft.RaftException;
import dev.rowan.raft.StopReason;
import dev.rowan.raft.member.RaftMembers;
import dev.rowan.store.host.Clock;
import dev.rowan.store.request.CommandQueue;
import dev.rowan.support.FileErrors;
import dev.rowan.telemetry.metrics.Metrics;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ScheduledExecutorService;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * This process's participation in a quorum. Ties together the shared log, the member list, and the
 * forwarding of commands to the leader. Opened and closed by one thread.
 */
public final class Quorum {
  private static final Logger LOG = LoggerFactory.getLogger(Quorum.class);

  /** The default of --name. */
  private static final String DEFAULT_NAME = "default";

  private final QuorumConfig config;
  private final RaftConfig raft;
  private final Membership membership;
  private final LeaderTracker leaders;
  private final PeerExchange exchange;
  private final CommandRelay relay;
  private final QuorumLog log;

  /**
   * Whether the data file contained a store at startup. True until the file has been opened and the
   * answer is known.
   */
  private volatile boolean hadData = true;

  private Quorum(
      QuorumConfig config, RaftConfig raft, Path file, MemberDirectory directory, Clock clock)
      throws LogException, RaftException {
    this.config = config;
    this.raft = raft;
    leaders = new LeaderTracker(clock);
    membership = new Membership(initialMembers(config, raft, directory));
    trackAddresses(membership, raft);
    exchange = new PeerExchange(this::describe);
    relay = new CommandRelay(raft.memberId(), ByteString::empty);
    exchange.handle(PeerExchange.Kind.COMMANDS, call -> relay.call(0, call));
    log =
        QuorumLog.open(
            file,
            raft,
            membership,
            (term, leader) -> {
              leaders.changed(term, leader);
              relay.changed(term, leader);
            },
            exchange);
    hadData = !log.machine().head().isFresh();
  }

  /**
   * Returns the response to another member's query for the member list. The has_data field is
   * appended as a second message, because protobuf merges concatenated messages.
   */
  private ByteString describe() {
    return membership
        .toBytes()
        .concat(Members.newBuilder().setHasData(hadData).build().toByteString());
  }

  /**
   * Joins the quorum, and waits until there is a leader and this member has applied all previously
   * acknowledged writes.
   *
   * @param file this member's data file
   * @param stopAsked completed when the process must stop
   * @throws StartException if this process can't be a member; the message explains why
   * @throws LogException.Corrupt if the file is {@linkplain #damaged damaged} or belongs to another
   *     program
   */
  public static Quorum open(
      QuorumConfig config,
      Path file,
      Bootstrap.NewQuorumCheck newQuorum,
      Clock clock,
      CompletableFuture<Void> stopAsked)
      throws StartException, LogException {
    PeerTls tls = config.openTls();
    Bootstrap.MemberListQuery asking = new MemberDiscovery(tls, stopAsked);
    FirstStart firstStart = new FirstStart(config, file, asking);
    try {
      firstStart.prepare();
      RaftConfig raft = Bootstrap.raft(config, tls, asking, newQuorum);
      if (raft.start() == RaftConfig.Start.FORCE_NEW) {
        Bootstrap.checkSoleSurvivor(raft, lastMembers(file, raft), asking);
      }
      Quorum quorum =
          new Quorum(config, raft, file, MemberDirectory.read(config.directory()), clock);
      boolean joined = false;
      try {
        storeFirstMembers(config, raft);
        new JoinWait(quorum.log, raft, asking).await(stopAsked);
        RefusalRecord.of(config).delete();
        joined = true;
      } finally {
        if (!joined) {
          quorum.log.close();
        }
      }
      return quorum;
    } catch (RaftException.DamagedLog e) {
      throw damaged(config, e);
    } catch (LogException.Conflict e) {
      throw new StartException(
          e.getMessage()
              + ". The file and the directory "
              + config.directory()
              + " must belong to the same member. To start without their data, use another "
              + "data directory",
          e);
    } catch (RaftException.AddressUnusable e) {
      firstStart.undo();
      throw new StartException("--listen-peer-urls: " + e.getMessage(), e);
    } catch (RaftException e) {
      throw new StartException(String.valueOf(e.getMessage()), e);
    } catch (IOException e) {
      throw new StartException(
          "writing to " + config.directory() + ": " + FileErrors.describe(e), e);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new StartException("interrupted while waiting for the other members", e);
    }
  }

  /**
   * Stores the initial members, so that the next startup needs no flags even if no leader was ever
   * elected.
   */
  private static void storeFirstMembers(QuorumConfig config, RaftConfig raft)
      throws StartException, IOException {
    MemberDirectory directory = MemberDirectory.read(config.directory());
    if (raft.start() == RaftConfig.Start.NEW && directory.first().isEmpty()) {
      var _ = directory.assignIdentity(config.initialIdentity(), config.members());
    }
  }

  /** Returns the startup error for a member whose data is damaged. */
  public static StartException damaged(QuorumConfig config, Exception cause) {
    // If there is no member directory, the file and the data directory may belong to another
    // program, so don't advise deleting them.
    String advice = Files.exists(config.directory()) ? replacementAdvice(config) : "";
    return new StartException(cause.getMessage() + advice, cause);
  }

  /** Returns the advice on how to replace a member whose data is damaged. */
  private static String replacementAdvice(QuorumConfig config) {
    return (". If the other members are healthy, remove this one from the cluster, delete its "
            + "data directory %s, and add it again: it will fetch all data from them")
        .formatted(config.directory().toAbsolutePath().getParent());
  }

  /**
   * Returns the members to use until the cluster has a member list. With --force-new-cluster, this
   * member is the only one. Otherwise they are the initial members stored in its directory or,
   * failing that, those of --initial-cluster. Either list is used only if it includes this member.
   */
  private static List<Member> initialMembers(
      QuorumConfig config, RaftConfig raft, MemberDirectory directory) {
    QuorumConfig.Member stored = directory.first(raft.memberId());
    if (raft.start() == RaftConfig.Start.FORCE_NEW) {
      return List.of(listed(stored == null ? config.self() : stored, raft.memberId()));
    }
    if (stored != null) {
      return directory.first().stream().map(member -> listed(member, member.id())).toList();
    }
    boolean among = config.members().stream().anyMatch(member -> member.id() == raft.memberId());
    return among && raft.clusterId() == config.newClusterId()
        ? config.members().stream().map(member -> listed(member, member.id())).toList()
        : List.of();
  }

  private static Member listed(QuorumConfig.Member member, long id) {
    return Member.newBuilder()
        .setId(id)
        .setName(member.name())
        .addAllPeerUrls(member.peerUrls().stream().map(PeerUrl::toString).toList())
        .build();
  }

  /** Returns the shared log. Closing the log takes this member offline until it is restarted. */
  public QuorumLog log() {
    return log;
  }

  /**
   * Registers handlers that run when this member stops on its own. At most one handler runs, and
   * only once. Handlers must not block.
   *
   * @param removed runs if this member was removed from the cluster. The server must then stop
   * @param failed receives a {@link MemberFailure} if this member can't continue
   */
  public void whenStopped(Runnable removed, Consumer<Throwable> failed) {
    var _ =
        log.member()
            .stopped()
            .thenAccept(stop -> {
              switch (stop) {
                case StopReason.Closed _ -> {}
                case StopReason.Removed _ -> {
                  LOG.atWarn()
                      .addKeyValue("memberId", Long.toHexString(raft.memberId()))
                      .log(JoinWait.removedMessage(raft.dir()));
                  removed.run();
                }
                case StopReason.Failed(Throwable cause) ->
                    failed.accept(new MemberFailure(raft.dir(), cause));
              }
            });
  }

  /**
   * Transfers leadership if this member is the leader, so that its shutdown doesn't cause an
   * election. Then waits until the requests forwarded by other members have completed. Each wait
   * takes at most three election timeouts.
   */
  public void handOver() throws InterruptedException {
    new LeadershipTransfer(log.member(), raft.timing().election(), relay::whenDrained).run();
  }

  /**
   * Creates the member list and its services. Called once.
   *
   * @param clientUrls supplies this member's client URLs; polled periodically because they may
   *     change
   * @param timer an executor whose thread never blocks
   */
  QuorumMembers members(
      Supplier<List<String>> clientUrls, Duration requestTimeout, ScheduledExecutorService timer) {
    QuorumMembers members =
        new QuorumMembers(
            new QuorumMembers.Options(
                raft.memberId(),
                name(),
                clientUrls,
                log.machine()::head,
                config.strictReconfig(),
                config.learnersMax(),
                config.timing().election(),
                requestTimeout),
            log.member(),
            membership,
            leaders,
            carrier(PeerExchange.Kind.MEMBER_CHANGE),
            timer);
    exchange.handle(PeerExchange.Kind.MEMBER_CHANGE, members::decide);
    return members;
  }

  /**
   * Returns this member's name. A member that is started without --name keeps its existing name.
   */
  private String name() {
    return membership.view().members().stream()
        .filter(member -> member.getId() == raft.memberId() && config.name().equals(DEFAULT_NAME))
        .map(Member::getName)
        .filter(name -> !name.isEmpty())
        .findFirst()
        .orElse(config.name());
  }

  /** Starts forwarding commands to the leader and accepting them from other members. */
  void serve(CommandQueue sequencer, Identity identity, Duration requestTimeout) {
    log.member().stepDownWhile(sequencer::isStalled);
    relay.serve(sequencer, identity, carrier(PeerExchange.Kind.COMMANDS), requestTimeout);
  }

  /** Registers this member's metrics. Called once. */
  void bind(Metrics metrics) {
    new QuorumMetrics(metrics, raft.memberId(), membership, log.member().measures())
        .bind(log.machine());
  }

  private PeerClient carrier(PeerExchange.Kind kind) {
    return PeerExchange.forKind(kind, log.member()::call);
  }

  /**
   * Passes the peer URLs and removed ids from the member list to Raft's transport, immediately and
   * after each change.
   */
  private static void trackAddresses(Membership membership, RaftConfig raft) {
    membership.whenChanged(() -> listAddresses(membership, raft));
    listAddresses(membership, raft);
  }

  private static void listAddresses(Membership membership, RaftConfig raft) {
    raft.directory().setRemoved(membership.view().removed());
    Map<Long, List<PeerAddress>> addresses = new HashMap<>();
    for (Member member : membership.view().members()) {
      addresses.put(
          member.getId(),
          PeerUrl.parseListed(member.getPeerUrlsList()).stream()
              .map(PeerUrl::dialAddress)
              .toList());
    }
    // A joining member first replays the member lists from before it was added. Ignore those lists,
    // because the addresses in the member's flags are more recent.
    if (!addresses.containsKey(raft.memberId())) {
      return;
    }
    PeerTls tls = raft.tls();
    if (tls != null) {
      addresses.values().forEach(own -> own.forEach(address -> tls.expect(address.endpoint())));
    }
    raft.directory().setMembers(addresses);
  }

  /** Returns the member list that a stopped member would have after applying its entire log. */
  private static Members lastMembers(Path file, RaftConfig raft)
      throws LogException, RaftException, IOException {
    Note note = QuorumLog.noteIn(file, raft.clusterId());
    Path received = RaftMembers.pendingSnapshot(raft.dir()).orElse(null);
    Note later = received == null ? note : QuorumLog.noteIn(received, raft.clusterId());
    if (position(later).index() > position(note).index()) {
      note = later;
    }
    Membership membership = new Membership(List.of());
    membership.load(note.getMembers());
    RaftMembers.replay(
        raft.dir(),
        new MemberIdentity(raft.clusterId(), raft.memberId()),
        position(note),
        (position, proposal) -> {
          Entry entry = Entry.parseFrom(proposal);
          if (entry.hasMemberChange()) {
            membership.apply(entry.getMemberChange());
          }
        });
    return Members.parseFrom(membership.toBytes());
  }

  private static LogPosition position(Note note) {
    return note.hasApplied() ? QuorumMachine.position(note) : LogPosition.NONE;
  }
}
