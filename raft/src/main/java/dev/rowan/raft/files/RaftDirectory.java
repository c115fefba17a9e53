package dev.rowan.raft.files;

import com.google.protobuf.ByteString;
import dev.rowan.raft.LogPosition;
import dev.rowan.raft.MemberIdentity;
import dev.rowan.raft.Peer;
import dev.rowan.raft.RaftConfig;
import dev.rowan.raft.RaftException;
import dev.rowan.raft.RaftStateMachine;
import dev.rowan.support.DurableFiles;
import dev.rowan.support.PrivateFiles;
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
 * A member's Raft directory. Before Ratis starts, this class checks that the directory belongs to
 * the member, and aligns the log with the state machine.
 *
 * <pre>
 * member             the cluster and member ids, and whether a log was ever created, so that a
 *                    lost log is detected instead of being recreated
 * snapshots/         snapshots in transit between members. They are deleted at startup, after the
 *                    state machine has installed any received snapshot
 * log/UUID/current/  Ratis' files: log_S-E and log_inprogress_S, the entries from S to E; raft-meta,
 *                    the term and the vote; raft-meta.conf, the latest committed membership
 * </pre>
 */
public final class RaftDirectory {
  private static final Logger LOG = LoggerFactory.getLogger(RaftDirectory.class);

  private final RaftConfig config;
  private final IdentityFile identity;
  private final Path log;
  private final Path current;
  private final LogFiles files;

  public RaftDirectory(RaftConfig config) {
    this.config = config;
    identity = new IdentityFile(config);
    log = config.dir().resolve("log");
    UUID group = Peers.group(config.clusterId()).getUuid();
    current = log.resolve(group.toString()).resolve("current");
    files = new LogFiles(current);
  }

  /**
   * Returns the identity of the cluster and the member that a directory belongs to.
   *
   * @return null if the directory doesn't belong to a member yet
   */
  public static @Nullable MemberIdentity identity(Path directory) throws RaftException {
    return IdentityFile.read(directory);
  }

  /** Returns the storage directory that is passed to Ratis. */
  public Path log() {
    return log;
  }

  public LogFiles files() {
    return files;
  }

  public Path snapshots() {
    return snapshots(config.dir());
  }

  public static Path snapshots(Path directory) {
    return directory.resolve("snapshots");
  }

  /**
   * Checks the directory's owner and the log, installs any received snapshot, and truncates a torn
   * write at the end of the log. Creates a log if the member has never had one.
   */
  public ExistingLog prepare(RaftStateMachine machine) throws RaftException, IOException {
    Files.createDirectories(log, PrivateFiles.DIRECTORY);
    boolean begun = checkIdentity();
    // Ratis creates its files with the process's umask, so the directories protect them.
    PrivateFiles.restrictTree(config.dir());
    LogPosition applied = installReceived(machine);
    KnownFiles.deleteSnapshots(snapshots());
    if (!VoteFile.in(current)) {
      checkNew(begun, applied);
      Files.createDirectories(current);
      new VoteFile(0, 0).write(current);
    }
    long term = VoteFile.read(current).term();
    MembersFile.deleteIfEmpty(current);
    LogEntryProto before = MembersFile.read(current);
    List<Segment> segments = files.read(applied);
    saveMembership(segments, before, applied);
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
    return new ExistingLog(applied, MembersFile.read(current), entryBytesMax);
  }

  /**
   * Returns the term of the latest forced recovery in the history of this member's state, or 0 if
   * there was none.
   */
  public long recovery() throws IOException {
    return identity.recovery();
  }

  /** Durably stores the value that {@link #recovery} returns. */
  public void setRecovery(long term) throws IOException {
    identity.setRecovery(term);
  }

  private boolean checkIdentity() throws RaftException, IOException {
    if (identity.exists()) {
      return identity.check();
    }
    try (Stream<Path> found = Files.list(log)) {
      if (found.findAny().isPresent()) {
        throw new RaftException.WrongDirectory(
            config.dir() + ": there is a log, but the file " + identity.path() + " is missing");
      }
    }
    identity.write(false);
    return false;
  }

  /** Checks that it is safe to create a new log. */
  private void checkNew(boolean begun, LogPosition applied) throws RaftException {
    if (begun) {
      throw new RaftException.DamagedLog(
          current, "the log of member %016x is missing".formatted(config.memberId()));
    }
    if (applied.term() > 0) {
      throw new RaftException.DamagedLog(
          current,
          "the log of member %016x is missing, though its state is at entry %s"
              .formatted(config.memberId(), applied.index()));
    }
    if (config.start() == RaftConfig.Start.FORCE_NEW) {
      throw new RaftException.WrongDirectory(
          config.dir() + ": there is no log from which to continue as the only member");
    }
  }

  /**
   * Installs a received snapshot, if there is one. The process may have exited after Ratis had
   * truncated the log for the snapshot, but before the state machine had installed it.
   */
  private LogPosition installReceived(RaftStateMachine machine) throws RaftException, IOException {
    LogPosition applied = machine.applied();
    ReceivedSnapshot received = ReceivedSnapshot.latest(snapshots()).orElse(null);
    if (received == null) {
      return applied;
    }
    // If the snapshot isn't ahead of the state machine, it was installed before the process exited.
    // Even then, the log may have a gap before the snapshot's position.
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
      MembersFile.save(current, members);
    }
    files.deleteThrough(received.position());
    return applied;
  }

  /**
   * Ignores an unusable snapshot, provided that the log still has all entries after the state
   * machine's position.
   */
  private LogPosition skipUnusable(
      ReceivedSnapshot received, RaftStateMachine machine, IOException why)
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

  /**
   * Records that the log has been created, so that a missing log is treated as an error from then
   * on.
   */
  public void begun() throws IOException, RaftException {
    if (!identity.check()) {
      DurableFiles.syncDirectory(current.resolve(".."));
      DurableFiles.syncDirectory(log);
      identity.write(true);
    }
  }

  /**
   * Saves the membership as of the state machine's position, because Ratis deletes old entries
   * without reading them.
   */
  private void saveMembership(
      List<Segment> segments, @Nullable LogEntryProto before, LogPosition applied)
      throws IOException {
    List<LogEntryProto> members =
        members(segments, before, applied).stream()
            .filter(entry -> entry.getIndex() <= applied.index())
            .toList();
    if (!members.isEmpty()) {
      MembersFile.save(current, members.getLast());
    }
  }

  /**
   * Deletes the log if it ends before the state machine's position or conflicts with it.
   *
   * @return the index of the log's last entry, or the state machine's index if that is higher
   */
  private long align(List<Segment> segments, LogPosition applied) throws IOException {
    long last = segments.isEmpty() ? -1 : segments.getLast().last().index();
    if (last >= applied.index() && !isReplaced(segments, applied)) {
      return last;
    }
    // The log is outdated, because a majority committed the applied entries without this member.
    files.delete(segments.stream().map(Segment::file).toList());
    return applied.index();
  }

  /**
   * Returns the log's membership entries that are still valid. Normally all of them are.
   *
   * <p>If a snapshot has replaced the log, the snapshot's membership supersedes all of them. That
   * membership is newer than the log's first entry, because each leader starts its term with a
   * membership entry.
   *
   * <p>However, the process may have exited before saving the snapshot's membership. In that case,
   * this method returns the latest known entries, which are those before the state machine's
   * position.
   *
   * @param before the membership from before the log's first entry, or from the snapshot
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
   * Returns whether the log has a conflicting entry at the state machine's index. This happens if a
   * snapshot replaced the log, but the process exited before deleting the old entries.
   */
  private static boolean isReplaced(List<Segment> segments, LogPosition applied) {
    for (Segment segment : segments) {
      if (segment.first() <= applied.index() && applied.index() <= segment.last().index()) {
        return segment.term(applied.index()) != applied.term();
      }
    }
    return false;
  }

  /**
   * Starts a new term and appends the entries that make this member the only one in the cluster.
   */
  private void forceSoleMember(LogPosition next, RaftStateMachine machine)
      throws RaftException, IOException {
    Peer self =
        config.peers().stream()
            .filter(peer -> peer.id() == config.memberId())
            .findFirst()
            .orElseThrow(() ->
                new RaftException.WrongDirectory(
                    config.dir() + ": the list of peers must include this member's address"));
    LogEntryProto members = Peers.entry(next, List.of(self));
    ByteString alone = machine.soleMemberEntry(config.memberId());
    new VoteFile(next.term(), config.memberId()).write(current);
    identity.setRecovery(next.term());
    files.append(alone == null ? List.of(members) : List.of(members, proposal(next, alone)));
  }

  private static LogEntryProto proposal(LogPosition after, ByteString entry) {
    byte[] data = new EntryHeader(0, 0, after.term()).prependTo(entry);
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
