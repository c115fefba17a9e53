package dev.rowan.raft.member;

import com.google.protobuf.ByteString;
import dev.rowan.raft.BootstrapState;
import dev.rowan.raft.DiscoveredMember;
import dev.rowan.raft.LeadershipListener;
import dev.rowan.raft.LogPosition;
import dev.rowan.raft.MemberIdentity;
import dev.rowan.raft.PeerAddress;
import dev.rowan.raft.PeerCalls;
import dev.rowan.raft.PeerTls;
import dev.rowan.raft.RaftConfig;
import dev.rowan.raft.RaftException;
import dev.rowan.raft.RaftMember;
import dev.rowan.raft.RaftMetrics;
import dev.rowan.raft.RaftStateMachine;
import dev.rowan.raft.files.EntryHeader;
import dev.rowan.raft.files.IdentityFile;
import dev.rowan.raft.files.KnownFiles;
import dev.rowan.raft.files.OfflineLog;
import dev.rowan.raft.files.RaftDirectory;
import dev.rowan.raft.files.ReceivedSnapshot;
import dev.rowan.raft.transport.Discovery;
import dev.rowan.raft.transport.PeerLinks;
import dev.rowan.raft.transport.PeerServer;
import dev.rowan.raft.transport.PeerThreads;
import dev.rowan.support.CloseStack;
import dev.rowan.support.FileErrors;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/** Static methods for starting a member, and for reading the directory of a stopped member. */
public final class RaftMembers {
  private RaftMembers() {}

  /** Receives a log's proposals in order, as {@link RaftStateMachine#apply} would. */
  @FunctionalInterface
  public interface LoggedProposals {
    void apply(LogPosition position, ByteString proposal) throws IOException;
  }

  /**
   * Opens the directory and the peer port, and joins the cluster. Doesn't wait until a leader is
   * known.
   *
   * @param calls handles the {@link RaftMember#call} and {@link #discover} requests of other
   *     processes
   */
  public static RaftMember open(
      RaftConfig config, RaftStateMachine machine, LeadershipListener listener, PeerCalls calls)
      throws RaftException {
    return RaftNode.open(config, machine, listener, calls);
  }

  /**
   * Opens the peer port for a process that isn't a member yet, so that others can {@link #discover}
   * it. It responds with the configured ids and an empty description, doesn't vote, and writes no
   * files.
   */
  public static CloseStack announce(RaftConfig config) throws RaftException.AddressUnusable {
    CloseStack parts = new CloseStack();
    try {
      RaftMetrics measures = new RaftMetrics();
      PeerThreads threads = parts.add(PeerThreads.open());
      int frameBytesMax = config.limits().entryBytesMax() + RaftNode.FRAME_OVERHEAD_BYTES;
      PeerLinks links = parts.add(new PeerLinks(config, frameBytesMax, threads, measures));
      parts
          .add(PeerServer.open(config, frameBytesMax, threads, measures, links))
          .serveDiscoveryOnly();
      return parts;
    } catch (RaftException.AddressUnusable | RuntimeException e) {
      parts.close();
      throw e;
    }
  }

  /**
   * Queries the member at an address for its identity, and blocks until it responds. This works
   * without a leader, and is intended for processes that aren't members yet.
   *
   * @param address host:port or a unix socket, as in {@link PeerAddress}
   * @param tls the TLS settings, or null for plain TCP
   * @param atMost the timeout. The call fails after 2 s if no process accepts the connection
   */
  public static DiscoveredMember discover(String address, @Nullable PeerTls tls, Duration atMost)
      throws RaftException.NotDiscovered, InterruptedException {
    return discover(address, tls, atMost, new CompletableFuture<>());
  }

  /**
   * Like the other {@code discover} method, but can be cancelled.
   *
   * @param cancelled cancels the wait when it is completed
   */
  public static DiscoveredMember discover(
      String address, @Nullable PeerTls tls, Duration atMost, CompletableFuture<Void> cancelled)
      throws RaftException.NotDiscovered, InterruptedException {
    return Discovery.ask(new PeerAddress(address, tls != null), tls, atMost, cancelled);
  }

  /**
   * Returns the snapshot, if any, that was received but not yet installed before the last shutdown.
   * The state machine will install it when this member is opened.
   */
  public static Optional<Path> pendingSnapshot(Path directory) throws RaftException {
    try {
      return ReceivedSnapshot.latest(RaftDirectory.snapshots(directory))
          .map(ReceivedSnapshot::file);
    } catch (IOException e) {
      throw new RaftException.NotStarted(directory + ": " + FileErrors.describe(e), e);
    }
  }

  /**
   * Returns the identity of the cluster and the member that a directory belongs to.
   *
   * @param directory the directory as in {@link RaftConfig}; it need not exist
   * @return null if the directory doesn't belong to a member yet
   * @throws RaftException.WrongDirectory if the identity file is unreadable
   */
  public static @Nullable MemberIdentity identity(Path directory) throws RaftException {
    return RaftDirectory.identity(directory);
  }

  /**
   * Reads the proposals after a position from the log of a stopped member, without modifying any
   * files. The last proposals may not have been committed.
   *
   * @throws RaftException.DamagedLog if any of these proposals may be missing
   */
  public static void replay(
      Path directory, MemberIdentity identity, LogPosition applied, LoggedProposals proposals)
      throws RaftException, IOException {
    OfflineLog.read(
        directory,
        identity,
        applied,
        entry -> {
          if (entry.hasStateMachineLogEntry()) {
            ByteBuffer bytes = entry.getStateMachineLogEntry().getLogData().asReadOnlyByteBuffer();
            if (EntryHeader.readFrom(bytes).term() == entry.getTerm()) {
              proposals.apply(
                  new LogPosition(entry.getTerm(), entry.getIndex()), EntryHeader.rest(bytes));
            }
          }
        });
  }

  /**
   * Returns whether a directory belongs to a member, without reading the identity file. The
   * directory need not exist.
   */
  public static boolean hasMember(Path directory) {
    return IdentityFile.isIn(directory);
  }

  /**
   * Reads a member's initial state from its directory: whether it has created a log, and the
   * cluster's initial members. The directory need not exist.
   */
  public static BootstrapState beginning(Path directory) throws IOException {
    return IdentityFile.beginning(directory);
  }

  /** Durably assigns a directory to a member. Creates the directory if it is missing. */
  public static void assign(Path directory, MemberIdentity identity, BootstrapState beginning)
      throws IOException {
    IdentityFile.write(directory, identity, beginning);
  }

  /** Deletes a directory if it contains only the file that {@link #assign} wrote. */
  public static void release(Path directory) throws IOException {
    IdentityFile.release(directory);
  }

  /**
   * Checks that a new member may use a directory. Doesn't modify the directory.
   *
   * @param directory a directory that doesn't belong to a {@linkplain #identity member}; it need
   *     not exist
   * @throws RaftException.WrongDirectory if the directory contains data
   */
  public static void checkUnused(Path directory) throws RaftException {
    try {
      KnownFiles.checkUnused(directory);
    } catch (IOException e) {
      throw new RaftException.NotStarted(directory + ": " + FileErrors.describe(e), e);
    }
  }
}
