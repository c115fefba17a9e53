package dev.rowan.raft.files;

import dev.rowan.proto.raftpb.LogEntry;
import dev.rowan.raft.LogPosition;
import dev.rowan.raft.MemberIdentity;
import dev.rowan.raft.Peer;
import dev.rowan.raft.RaftConfig;
import dev.rowan.raft.RaftException;
import dev.rowan.raft.RaftStateMachine;
import dev.rowan.raft.consensus.Configuration;
import dev.rowan.raft.transport.Frame;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.UUID;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A member's folder. Checks whether the folder belongs to the member and whether its log is whole,
 * and repairs a torn end.
 *
 * <pre>
 * member             ids of the cluster and the member, and whether a log was begun: so a lost log
 *                    is noticed, and not begun again
 * snapshots/         snapshots on their way between members. Each start deletes them, after the
 *                    state machine has installed a received one
 * log/UUID/current/  log_S-E and log_inprogress_S, the entries from S to E; raft-meta, the term and
 *                    the vote; raft-meta.conf, members from entries that were deleted
 * </pre>
 *
 * <p>Version 0.1 wrote these files with Apache Ratis. Both versions can continue with the other's.
 */
public final class RaftFolder {
  private static final Logger LOG = LoggerFactory.getLogger(RaftFolder.class);

  private final RaftConfig config;
  private final IdentityFile identity;
  private final Path log;
  private final Path current;

  public RaftFolder(RaftConfig config) {
    this.config = config;
    identity = new IdentityFile(config);
    log = config.folder().resolve("log");
    UUID group = new UUID(config.clusterId(), Frame.MAGIC);
    current = log.resolve(group.toString()).resolve("current");
  }

  /**
   * Reads the cluster and the member that a folder belongs to.
   *
   * @return null if the folder has no member yet
   */
  public static @Nullable MemberIdentity identity(Path folder) throws RaftException {
    return IdentityFile.read(folder);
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
    LogPosition applied = settled(machine);
    OwnFiles.deleteSnapshots(snapshots());
    if (!VoteFile.in(current)) {
      checkNew(begun, applied);
      Files.createDirectories(current);
      new VoteFile(0, 0).write(current);
      return found(List.of(), applied);
    }
    List<SegmentFile> files = files();
    checkNames(files, applied);
    FoundLog found = found(whole(files), applied);
    return config.start() == RaftConfig.Start.FORCE_NEW ? alone(found) : found;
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
   * Installs a received snapshot. The process may have ended after version 0.1 had cut the log for
   * the snapshot, and before the state machine had installed it.
   */
  private LogPosition settled(RaftStateMachine machine) throws RaftException, IOException {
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
        return without(received, machine, e);
      }
      applied = received.position();
    }
    LogEntry members = received.members();
    if (members != null && Files.isDirectory(current)) {
      MembersFile.keep(current, members);
    }
    deleteThrough(received.position());
    return applied;
  }

  /** Continues without an unusable snapshot, if the log reaches back to the state machine. */
  private LogPosition without(ReceivedState received, RaftStateMachine machine, IOException why)
      throws RaftException, IOException {
    LogPosition applied = machine.applied();
    try {
      checkNames(files(), applied);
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
   * Deletes the files of the log that a snapshot covers. There may be a gap behind them. If they
   * end with another entry than the snapshot, the files behind them belong to that one.
   */
  private void deleteThrough(LogPosition position) throws IOException {
    List<SegmentFile> deleted = new ArrayList<>();
    boolean replaced = false;
    for (SegmentFile file : files()) {
      boolean covered = !file.open() && file.last() <= position.index();
      if (covered) {
        Segment segment = Segment.read(file);
        if (segment != null) {
          MembersFile.keep(current, segment);
          replaced = file.last() == position.index() && segment.last().term() != position.term();
        }
      }
      if (covered || replaced) {
        deleted.add(file);
      }
    }
    // Newest first: what was replaced is recognised by the file before it.
    for (SegmentFile file : deleted.reversed()) {
      Files.deleteIfExists(file.path());
    }
    if (Files.isDirectory(current)) {
      DurableFiles.syncFolder(current);
    }
  }

  /** Records that the log was begun: a missing log is an error from now on. */
  public void begun() throws IOException, RaftException {
    if (!identity.check()) {
      DurableFiles.syncFolder(current.resolve(".."));
      DurableFiles.syncFolder(log);
      identity.write(true);
    }
  }

  /** The files of the log, in the order of their entries. */
  private List<SegmentFile> files() throws IOException {
    List<SegmentFile> found = new ArrayList<>();
    if (Files.isDirectory(current)) {
      try (Stream<Path> files = Files.list(current)) {
        for (Path file : files.toList()) {
          SegmentFile segment = SegmentFile.of(file);
          if (segment != null) {
            found.add(segment);
          }
        }
      }
    }
    found.sort(Comparator.comparingLong(SegmentFile::first));
    return found;
  }

  /** Checks that no file is missing. */
  private static void checkNames(List<SegmentFile> files, LogPosition applied)
      throws RaftException {
    long next = Math.max(0, applied.index() + 1);
    boolean first = true;
    for (SegmentFile file : files) {
      if (first ? file.first() > next : file.first() != next) {
        throw new RaftException.DamagedLog(
            file.path(),
            "entries from %d on are missing before it, and the state is at %d"
                .formatted(next, applied.index()));
      }
      first = false;
      next = file.last() + 1;
    }
  }

  /** Reads the files, and cuts off a torn end. */
  private static List<Segment> whole(List<SegmentFile> files) throws RaftException, IOException {
    List<Segment> segments = new ArrayList<>();
    for (SegmentFile file : files) {
      if (file.open()) {
        SegmentFile.Content content = file.read();
        if (content.damage() == SegmentFile.Damage.BROKEN) {
          throw damaged(file);
        }
        if (content.entries() == 0) {
          Files.delete(file.path());
          continue;
        }
        // Each entry that is found here counts as durable. But a killed process may have left it in
        // the file system's cache, and after a failed sync the kernel doesn't write it any more.
        byte[] bytes = Files.readAllBytes(file.path());
        DurableFiles.write(file.path(), ByteBuffer.wrap(bytes, 0, (int) content.bytes()));
      }
      Segment segment = Segment.read(file);
      if (segment == null) {
        throw damaged(file);
      }
      segments.add(segment);
    }
    return segments;
  }

  private static RaftException.DamagedLog damaged(SegmentFile file) throws IOException {
    return new RaftException.DamagedLog(
        file.path(), "it is damaged at byte " + file.read().bytes());
  }

  private FoundLog found(List<Segment> segments, LogPosition applied)
      throws RaftException, IOException {
    List<Configuration> members = new ArrayList<>();
    members.add(Configuration.first(config.peers()));
    LogEntry before = MembersFile.read(current);
    if (before != null) {
      members.add(Configuration.of(before));
    }
    List<LogEntry> logged = members(segments, before, applied);
    logged.forEach(entry -> members.add(Configuration.of(entry)));
    members.sort(Comparator.comparingLong(Configuration::index));
    LogPosition last = segments.isEmpty() ? LogPosition.NONE : segments.getLast().last();
    boolean ahead = last.index() < applied.index() || isReplaced(segments, applied);
    if (ahead) {
      // A majority had the entries without this member, which got them by a snapshot.
      if (!logged.isEmpty()) {
        MembersFile.keep(current, logged.getLast());
      }
      // Newest first, as in SegmentFiles.reset.
      for (Segment segment : segments.reversed()) {
        Files.delete(segment.file().path());
      }
      DurableFiles.syncFolder(current);
    }
    return new FoundLog(
        current,
        VoteFile.read(current),
        ahead ? List.of() : segments,
        applied,
        ahead ? applied : last,
        members);
  }

  /**
   * The log's entries with members that still count. If a snapshot replaced the log, its own
   * members count instead. They are newer than the log's first entry, because each leader begins
   * with an entry of members. If there are none, the process ended before it had written them: then
   * the log's members before the state are the newest that are known.
   *
   * @param before members from before the log, or from the snapshot
   */
  private static List<LogEntry> members(
      List<Segment> segments, @Nullable LogEntry before, LogPosition applied) {
    Stream<LogEntry> logged = segments.stream().flatMap(segment -> segment.members().stream());
    if (!isReplaced(segments, applied)) {
      return logged.toList();
    }
    if (before != null && before.getIndex() >= segments.getFirst().first()) {
      return List.of();
    }
    return logged.filter(entry -> entry.getIndex() < applied.index()).toList();
  }

  /**
   * Whether the log has another entry where the state is: a snapshot replaced the entries, and the
   * process ended before it deleted them.
   */
  private static boolean isReplaced(List<Segment> segments, LogPosition applied) {
    for (Segment segment : segments) {
      if (segment.first() <= applied.index() && applied.index() <= segment.last().index()) {
        return segment.term(applied.index()) != applied.term();
      }
    }
    return false;
  }

  /** Appends an entry that makes this member the only one, in a new term. */
  private FoundLog alone(FoundLog found) throws RaftException, IOException {
    Peer self =
        config.peers().stream()
            .filter(peer -> peer.id() == config.memberId())
            .findFirst()
            .orElseThrow(() ->
                new RaftException.WrongFolder(
                    config.folder() + ": the peers must name this member's address"));
    long term = found.vote().term() + 1;
    new VoteFile(term, config.memberId()).write(current);
    Segment newest = found.segments().isEmpty() ? null : found.segments().getLast();
    if (newest != null && newest.file().open()) {
      SegmentFile _ = newest.file().renamed(found.last().index());
    }
    long index = found.last().index() + 1;
    try (SegmentWriter writer = SegmentWriter.begin(SegmentFile.open(current, index), 0)) {
      writer.append(
          LogEntry.newBuilder()
              .setTerm(term)
              .setIndex(index)
              .setMembers(new Configuration(index, List.of(self), List.of(), 0).toMembers())
              .build());
      writer.sync();
    }
    DurableFiles.syncFolder(current);
    return found(whole(files()), found.applied());
  }
}
