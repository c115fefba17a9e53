package dev.rowan.raft.member;

import com.google.protobuf.ByteString;
import dev.rowan.raft.Beginning;
import dev.rowan.raft.Discovered;
import dev.rowan.raft.LeadershipListener;
import dev.rowan.raft.LogPosition;
import dev.rowan.raft.MemberIdentity;
import dev.rowan.raft.PeerAddress;
import dev.rowan.raft.PeerCalls;
import dev.rowan.raft.PeerTls;
import dev.rowan.raft.RaftConfig;
import dev.rowan.raft.RaftException;
import dev.rowan.raft.RaftMember;
import dev.rowan.raft.RaftStateMachine;
import dev.rowan.raft.files.EntryHeader;
import dev.rowan.raft.files.IdentityFile;
import dev.rowan.raft.files.OwnFiles;
import dev.rowan.raft.files.RaftFolder;
import dev.rowan.raft.files.ReceivedState;
import dev.rowan.raft.files.StoppedLog;
import dev.rowan.raft.transport.Discovery;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/** Opens members, and reads the directories of members that aren't open. */
public final class RaftMembers {
  private RaftMembers() {}

  /** Receives the proposals in a log, in their order, as {@link RaftStateMachine#apply} would. */
  @FunctionalInterface
  public interface LoggedProposals {
    void apply(LogPosition position, ByteString proposal) throws IOException;
  }

  /**
   * Opens the directory and the port, and joins the cluster. Returns before a leader is known.
   *
   * @param calls answers {@link RaftMember#call} and {@link #discover} of others
   */
  public static RaftMember open(
      RaftConfig config, RaftStateMachine machine, LeadershipListener listener, PeerCalls calls)
      throws RaftException {
    return RaftNode.open(config, machine, listener, calls);
  }

  /**
   * Queries the member at an address for its identity, and blocks on the answer. Needs no leader.
   * For processes that aren't members yet.
   *
   * @param address the place of a {@link PeerAddress}
   * @param tls null for plain TCP
   * @param atMost longest wait. It ends after 2 s if no process accepts the connection
   */
  public static Discovered discover(String address, @Nullable PeerTls tls, Duration atMost)
      throws RaftException.NotDiscovered, InterruptedException {
    return discover(address, tls, atMost, new CompletableFuture<>());
  }

  /**
   * Like the other {@code discover}.
   *
   * @param givenUp ends the wait when it is completed
   */
  public static Discovered discover(
      String address, @Nullable PeerTls tls, Duration atMost, CompletableFuture<Void> givenUp)
      throws RaftException.NotDiscovered, InterruptedException {
    return Discovery.ask(new PeerAddress(address, tls != null), tls, atMost, givenUp);
  }

  /**
   * A snapshot from another member that was received before the last stop, and that the state
   * machine will install when the member is opened.
   */
  public static Optional<Path> received(Path folder) throws RaftException {
    try {
      return ReceivedState.latest(RaftFolder.snapshots(folder)).map(ReceivedState::file);
    } catch (IOException e) {
      throw new RaftException.NotStarted(folder + ": " + e, e);
    }
  }

  /**
   * Reads the cluster and the member that a directory belongs to.
   *
   * @param folder as in {@link RaftConfig}; need not exist
   * @return null if the directory has no member yet
   * @throws RaftException.WrongFolder if the file is unreadable
   */
  public static @Nullable MemberIdentity identity(Path folder) throws RaftException {
    return RaftFolder.identity(folder);
  }

  /**
   * Reads the proposals after a position from the log of a member that doesn't run. The last ones
   * may not be committed. Changes no file.
   *
   * @throws RaftException.DamagedLog if one of them may be missing
   */
  public static void replay(
      Path folder, MemberIdentity identity, LogPosition applied, LoggedProposals proposals)
      throws RaftException, IOException {
    StoppedLog.read(
        folder,
        identity,
        applied,
        entry -> {
          if (entry.hasStateMachineLogEntry()) {
            ByteBuffer bytes = entry.getStateMachineLogEntry().getLogData().asReadOnlyByteBuffer();
            if (EntryHeader.take(bytes).term() == entry.getTerm()) {
              proposals.apply(
                  new LogPosition(entry.getTerm(), entry.getIndex()), EntryHeader.rest(bytes));
            }
          }
        });
  }

  /** Whether a directory has a member, without reading its file. The directory need not exist. */
  public static boolean hasMember(Path folder) {
    return IdentityFile.isIn(folder);
  }

  /**
   * Reads whether a directory's member has begun a log, and the first members. The directory need not
   * exist.
   */
  public static Beginning beginning(Path folder) throws IOException {
    return IdentityFile.beginning(folder);
  }

  /** Assigns a directory to a member, durably. Creates the directory if it is missing. */
  public static void give(Path folder, MemberIdentity identity, Beginning beginning)
      throws IOException {
    IdentityFile.write(folder, identity, beginning);
  }

  /** Deletes a directory if it contains only the file that {@link #give} wrote. */
  public static void release(Path folder) throws IOException {
    IdentityFile.release(folder);
  }

  /**
   * Checks that a new member may take a directory. Changes nothing.
   *
   * @param folder has no {@linkplain #identity member}; need not exist
   * @throws RaftException.WrongFolder if it holds data
   */
  public static void checkUnused(Path folder) throws RaftException {
    try {
      OwnFiles.checkUnused(folder);
    } catch (IOException e) {
      throw new RaftException.NotStarted(folder + ": " + e, e);
    }
  }
}
