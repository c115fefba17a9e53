package dev.rowan.raft.files;

import com.google.protobuf.ByteString;
import dev.rowan.raft.LogPosition;
import dev.rowan.raft.MemberIdentity;
import dev.rowan.raft.Peer;
import dev.rowan.raft.RaftConfig;
import dev.rowan.raft.RaftException;
import dev.rowan.raft.RaftStateMachine;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.UUID;
import java.util.stream.Stream;
import org.apache.ratis.proto.RaftProtos.LogEntryProto;
import org.apache.ratis.proto.RaftProtos.StateMachineLogEntryProto;
import org.apache.ratis.protocol.ClientId;
import org.apache.ratis.thirdparty.com.google.protobuf.UnsafeByteOperations;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A member's directory. Before Ratis starts, checks that the directory belongs to the member, and aligns
 * the log with the state machine.
 *
 * <pre>
 * member             ids of the cluster and the member, and whether a log was begun: so a lost log
 *                    is noticed, and not begun again
 * snapshots/         snapshots on their way between members. Each start deletes them, after the
 *                    state machine has installed a received one
 * log/UUID/current/  Ratis' files: log_S-E and log_inprogress_S, the entries from S to E; raft-meta,
 *                    the term and the vote; raft-meta.conf, the newest committed members
 * </pre>
 */
public final class RaftFolder {
  private static final Logger LOG = LoggerFactory.getLogger(RaftFolder.class);

  private final RaftConfig config;
  private final IdentityFile identity;
  private final Path log;
  private final Path current;
  private final LogFiles files;

  public RaftFolder(RaftConfig config) {
    this.config = config;
    identity = new IdentityFile(config);
    log = config.folder().resolve("log");
    UUID group = Peers.group(config.clusterId()).getUuid();
    current = log.resolve(group.toString()).resolve("current");
    files = new LogFiles(current);
  }

  /**
   * Reads the cluster and the member that a directory belongs to.
   *
   * @return null if the directory has no member yet
   */
  public static @Nullable MemberIdentity identity(Path folder) throws RaftException {
    return IdentityFile.read(folder);
  }

  /** The directory that Ratis gets. */
  public Path log() {
    return log;
  }

  public LogFiles files() {
    return files;
  }

  public Path snapshots() {
    return snapshots(config.folder());
  }

  public static Path snapshots(Path folder) {
    return folder.resolve("snapshots");
  }

  /**
   * Checks the owner and the log, installs a received snapshot, and cuts off a torn end. Begins a
   * log if there never was one.
   */
  public FoundLog prepare(RaftStateMachine machine) throws RaftException, IOException {
    Files.createDirectories(log);
    boolean begun = checkIdentity();
    LogPosition applied = installReceived(machine);
    OwnFiles.deleteSnapshots(snapshots());
    if (!VoteFile.in(current)) {
      checkNew(begun, applied);
      Files.createDirectories(current);
      new VoteFile(0, 0).write(current);
    }
    long term = VoteFile.read(current).term();
    MembersFile.deleteIfEmpty(current);
    LogEntryProto before = MembersFile.read(current);
    List<Segment> segments = files.read(applied);
    keepMembers(segments, before, applied);
    LogPosition last = segments.isEmpty() ? LogPosition.NONE : segments.getLast().last();
    boolean forced = config.start() == RaftConfig.Start.FORCE_NEW;
    if (!forced) {
      new OutdatedFiles(current, config.memberId(), applied, machine.configuredIndex())
          .check(term, last, MembersFile.read(current));
    }
    long next = align(segments, applied) + 1;
    long newest = Math.max(last.term(), applied.term());
    if (forced) {
      forceSoleMember(new LogPosition(Math.max(term, newest) + 1, next), machine);
    } else if (term < newest) {
      new VoteFile(newest, config.memberId()).write(current);
    }
    int entryBytesMax = segments.stream().mapToInt(Segment::entryBytesMax).max().orElse(0);
    return new FoundLog(applied, MembersFile.read(current), entryBytesMax);
  }

  /** The term of the last forced recovery that this member descends from; 0 for none. */
  public long recovery() throws IOException {
    return identity.recovery();
  }

  /** Stores {@link #recovery}, durably. */
  public void setRecovery(long term) throws IOException {
    identity.setRecovery(term);
  }

  private boolean checkIdentity() throws RaftException, IOException {
    if (identity.exists()) {
      return identity.check();
    }
    try (Stream<Path> found = Files.list(log)) {
      if (found.findAny().isPresent()) {
        throw new RaftException.WrongFolder(
            config.folder() + ": there is a log, but the file " + identity.path() + " is missing");
      }
    }
    identity.write(false);
    return false;
  }

  /** Checks that a log may be begun. */
  private void checkNew(boolean begun, LogPosition applied) throws RaftException {
    if (begun) {
      throw new RaftException.DamagedLog(
          current, "the log of member %016x is missing".formatted(config.memberId()));
    }
    if (applied.term() > 0) {
      throw new RaftException.DamagedLog(
          current,
          "the log of member %016x is missing, though its state is at entry %d"
              .formatted(config.memberId(), applied.index()));
    }
    if (config.start() == RaftConfig.Start.FORCE_NEW) {
      throw new RaftException.WrongFolder(
          config.folder() + ": there is no log to go on with as the only member");
    }
  }

  /**
   * Installs a received snapshot. The process may have ended after Ratis had cut the log for the
   * snapshot, and before the state machine had installed it.
   */
  private LogPosition installReceived(RaftStateMachine machine) throws RaftException, IOException {
    LogPosition applied = machine.applied();
    ReceivedState received = ReceivedState.latest(snapshots()).orElse(null);
    if (received == null) {
      return applied;
    }
    // Otherwise the process ended after the installation. There may be a gap in the log before it.
    if (received.position().index() > applied.index()) {
      try {
        machine.install(received.file(), received.position());
      } catch (IOException e) {
        return skipUnusable(received, machine, e);
      }
      applied = received.position();
    }
    LogEntryProto members = received.members();
    if (members != null && Files.isDirectory(current)) {
      MembersFile.keep(current, members);
    }
    files.deleteThrough(received.position());
    return applied;
  }

  /** Continues without an unusable snapshot, if the log reaches back to the state machine. */
  private LogPosition skipUnusable(
      ReceivedState received, RaftStateMachine machine, IOException why)
      throws RaftException, IOException {
    LogPosition applied = machine.applied();
    try {
      var _ = files.checkNames(applied);
    } catch (RaftException.DamagedLog gap) {
      RaftException.DamagedLog damaged =
          new RaftException.DamagedLog(
              received.file(), "it can't be installed: " + why.getMessage());
      damaged.initCause(why);
      throw damaged;
    }
    LOG.atWarn()
        .addKeyValue("file", received.file())
        .addKeyValue("error", why.getMessage())
        .log("a received copy of the store is unusable; the member gets another if it needs one");
    return applied;
  }

  /** Records that the log was begun: a missing log is an error from now on. */
  public void begun() throws IOException, RaftException {
    if (!identity.check()) {
      DurableFiles.syncFolder(current.resolve(".."));
      DurableFiles.syncFolder(log);
      identity.write(true);
    }
  }

  /** Saves the members at the state's position, because Ratis deletes old entries unread. */
  private void keepMembers(
      List<Segment> segments, @Nullable LogEntryProto before, LogPosition applied)
      throws IOException {
    List<LogEntryProto> members =
        members(segments, before, applied).stream()
            .filter(entry -> entry.getIndex() <= applied.index())
            .toList();
    if (!members.isEmpty()) {
      MembersFile.keep(current, members.getLast());
    }
  }

  /**
   * Deletes a log that ends before the state or contradicts it.
   *
   * @return the last entry of the log, or of the state if that is later
   */
  private long align(List<Segment> segments, LogPosition applied) throws IOException {
    long last = segments.isEmpty() ? -1 : segments.getLast().last().index();
    if (last >= applied.index() && !isReplaced(segments, applied)) {
      return last;
    }
    // A majority had the entries without this member.
    files.delete(segments.stream().map(Segment::file).toList());
    return applied.index();
  }

  /**
   * The log's membership entries that still count. If a snapshot replaced the log, the snapshot's
   * members count instead. They are newer than the log's first entry, because each leader begins
   * with a membership entry. If the process ended before it wrote the snapshot's members, the log's
   * members before the state are the newest known.
   *
   * @param before members from before the log, or from the snapshot
   */
  private static List<LogEntryProto> members(
      List<Segment> segments, @Nullable LogEntryProto before, LogPosition applied) {
    Stream<LogEntryProto> logged = segments.stream().flatMap(segment -> segment.members().stream());
    if (!isReplaced(segments, applied)) {
      return logged.toList();
    }
    if (before != null && before.getIndex() >= segments.getFirst().first()) {
      return List.of();
    }
    return logged.filter(entry -> entry.getIndex() < applied.index()).toList();
  }

  /**
   * Whether the log has a different entry at the state's index. Then a snapshot replaced the
   * entries, and the process ended before it deleted them.
   */
  private static boolean isReplaced(List<Segment> segments, LogPosition applied) {
    for (Segment segment : segments) {
      if (segment.first() <= applied.index() && applied.index() <= segment.last().index()) {
        return segment.term(applied.index()) != applied.term();
      }
    }
    return false;
  }

  /** Appends the entries that make this member the only one, in a new term. */
  private void forceSoleMember(LogPosition next, RaftStateMachine machine)
      throws RaftException, IOException {
    Peer self =
        config.peers().stream()
            .filter(peer -> peer.id() == config.memberId())
            .findFirst()
            .orElseThrow(() ->
                new RaftException.WrongFolder(
                    config.folder() + ": the peers must name this member's address"));
    LogEntryProto members = Peers.entry(next, List.of(self));
    ByteString alone = machine.alone(config.memberId());
    new VoteFile(next.term(), config.memberId()).write(current);
    identity.setRecovery(next.term());
    files.append(alone == null ? List.of(members) : List.of(members, proposal(next, alone)));
  }

  private static LogEntryProto proposal(LogPosition after, ByteString entry) {
    byte[] data = new EntryHeader(0, 0, after.term()).before(entry);
    return LogEntryProto.newBuilder()
        .setTerm(after.term())
        .setIndex(after.index() + 1)
        .setStateMachineLogEntry(
            StateMachineLogEntryProto.newBuilder()
                .setClientId(ClientId.randomId().toByteString())
                .setLogData(UnsafeByteOperations.unsafeWrap(data)))
        .build();
  }
}
