package dev.rowan.raft.files;

import dev.rowan.raft.LogPosition;
import dev.rowan.raft.PeerProgress;
import dev.rowan.raft.RaftMetrics;
import dev.rowan.raft.RaftStateMachine;
import dev.rowan.raft.transport.Frame;
import dev.rowan.raft.transport.Payload;
import dev.rowan.raft.transport.PeerError;
import dev.rowan.raft.transport.PeerLink;
import dev.rowan.raft.transport.PeerLinks;
import dev.rowan.raft.transport.PeerThreads;
import dev.rowan.support.Digests;
import io.netty.buffer.ByteBuf;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.security.MessageDigest;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicLong;
import org.apache.ratis.proto.RaftProtos.LogEntryProto;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Transfers snapshots to members that are too far behind to catch up from the log. The receiver
 * requests a snapshot, and then fetches it in chunks over a separate connection. Finally, it
 * compares the sender's checksum with its own.
 */
public final class SnapshotFiles implements AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(SnapshotFiles.class);

  /** The size of the chunks in which a snapshot is transferred. */
  private static final int CHUNK_BYTES = 1 << 20;

  /** A transfer is abandoned if no request arrives for this long. */
  private static final Duration IDLE_MAX = Duration.ofSeconds(60);

  /** The time limit for the leader to write its state to a file. */
  private static final Duration OPEN_MAX = Duration.ofMinutes(10);

  private final RaftStateMachine machine;
  private final SnapshotDirectory directory;
  private final PeerLinks links;
  private final PeerThreads threads;
  private final RaftMetrics measures;
  private final AtomicLong numbers = new AtomicLong();
  private final RetainedEntries kept = new RetainedEntries(System::nanoTime);

  /**
   * The most recently requested snapshot for each receiving member. The future completes once the
   * snapshot has been written.
   */
  private final Map<Long, CompletableFuture<Opened>> opening = new ConcurrentHashMap<>();

  /** The transfers in progress, keyed by the receiving member. */
  private final Map<Long, Outgoing> outgoing = new ConcurrentHashMap<>();

  public SnapshotFiles(
      RaftStateMachine machine,
      SnapshotDirectory directory,
      PeerLinks links,
      PeerThreads threads,
      RaftMetrics measures) {
    this.measures = measures;
    this.machine = machine;
    this.directory = directory;
    this.links = links;
    this.threads = threads;
  }

  /** A snapshot that is being sent. Its file is read sequentially. */
  private static final class Outgoing {
    final long number;
    final Path file;
    final FileChannel channel;
    final MessageDigest digest = Digests.sha256();
    final AtomicBoolean ended = new AtomicBoolean();
    volatile long usedNanos = System.nanoTime();

    Outgoing(long number, Path file) throws IOException {
      this.number = number;
      this.file = file;
      channel = FileChannel.open(file, StandardOpenOption.READ);
    }

    synchronized ByteBuffer next() throws IOException {
      usedNanos = System.nanoTime();
      ByteBuffer piece = ByteBuffer.allocate(CHUNK_BYTES);
      while (piece.hasRemaining() && channel.read(piece) >= 0) {}
      piece.flip();
      digest.update(piece.duplicate());
      return piece;
    }

    /** Finishes the transfer and records its outcome. Only the first call has an effect. */
    void end(RaftMetrics.PeerTraffic peer, boolean whole) {
      if (!ended.compareAndSet(false, true)) {
        return;
      }
      peer.snapshotSent(whole);
      try {
        channel.close();
        Files.deleteIfExists(file);
      } catch (IOException e) {
        LOG.warn("a snapshot file could not be deleted; it will be deleted at the next startup", e);
      }
    }
  }

  /**
   * Returns an unused file name. Names must not be reused, because a failed transfer deletes its
   * file.
   */
  private Path file(String kind) {
    Path file;
    do {
      file = directory.path().resolve(kind + "-" + numbers.incrementAndGet());
    } while (Files.exists(file, LinkOption.NOFOLLOW_LINKS));
    return file;
  }

  /**
   * A snapshot that was written for a member.
   *
   * @param reply the response for the member: the snapshot's number, term, index and size
   */
  public record Opened(LogPosition position, Payload reply) {}

  /** A snapshot from the leader, with the membership at its position. */
  public record Fetched(ReceivedSnapshot state, LogEntryProto members) {}

  /**
   * Writes a snapshot for a member. A repeated request, for example after that member restarts,
   * reuses any snapshot that is still being written for it. Called by the Raft thread.
   */
  public CompletableFuture<Opened> open(long from) {
    CompletableFuture<Opened> opened = opening.get(from);
    if (opened == null || opened.isDone()) {
      opened = CompletableFuture.supplyAsync(() -> write(from), threads.transfers());
      opening.put(from, opened);
    }
    return opened;
  }

  private Opened write(long from) {
    Path file = file("to");
    boolean written = false;
    try {
      kept.writing(from);
      Outgoing before = outgoing.remove(from);
      if (before != null) {
        before.end(measures.of(from), false);
      }
      directory.checkRoomToWrite(machine.snapshotBytes());
      LogPosition position = machine.snapshot(file);
      Outgoing opened = new Outgoing(numbers.incrementAndGet(), file);
      written = true;
      kept.written(from, position.index());
      measures.of(from).snapshotSendStarted();
      outgoing.put(from, opened);
      return new Opened(
          position,
          Payload.ofLongs(opened.number, position.term(), position.index(), opened.channel.size()));
    } catch (IOException e) {
      LOG.atWarn()
          .addKeyValue("error", e.getMessage())
          .log(
              "failed to create a copy of this member's store for another member that needs "
                  + "one");
      throw new CompletionException(e);
    } finally {
      if (!written) {
        kept.failed(from);
      }
      deleteUnless(written, file);
    }
  }

  /**
   * Returns the next chunk of a snapshot or, after the last chunk, the checksum of the whole file.
   */
  public CompletableFuture<Payload> read(long from, long number, long offset) {
    return CompletableFuture.supplyAsync(
        () -> {
          try {
            return piece(from, number, offset);
          } catch (IOException e) {
            throw new CompletionException(e);
          }
        },
        threads.transfers());
  }

  private Payload piece(long from, long number, long offset) throws IOException {
    Outgoing opened = outgoing.get(from);
    if (opened == null || opened.number != number || opened.channel.position() != offset) {
      throw new PeerError(PeerError.Code.FAILED, "the sender has no matching snapshot open");
    }
    try {
      directory.checkRoomLeft();
    } catch (IOException e) {
      outgoing.remove(from, opened);
      opened.end(measures.of(from), false);
      throw e;
    }
    kept.sent(from);
    ByteBuffer piece = opened.next();
    if (piece.hasRemaining()) {
      return Payload.ofBytes(piece);
    }
    outgoing.remove(from, opened);
    opened.end(measures.of(from), true);
    return Payload.ofBytes(ByteBuffer.wrap(opened.digest.digest()));
  }

  /**
   * Returns the index of the last entry that may be deleted from the log. Later entries are
   * retained for members that are receiving snapshots, unless the disk is getting full.
   *
   * @param wanted the index of the last entry that isn't needed for any other reason
   * @param others the progress of the other members; empty if this member isn't the leader
   */
  public long deletable(long wanted, List<PeerProgress> others) {
    return directory.hasRoomForOldEntries() ? kept.deletable(wanted, others) : wanted;
  }

  /**
   * Abandons transfers whose receiver has stopped sending requests. Called periodically by the Raft
   * thread.
   */
  public void expire() {
    long now = System.nanoTime();
    outgoing.forEach((from, opened) -> {
      if (now - opened.usedNanos > IDLE_MAX.toNanos() && outgoing.remove(from, opened)) {
        // This runs on another thread because deleting a large file takes a long time.
        threads.transfers().execute(() -> opened.end(measures.of(from), false));
      }
    });
  }

  /** Downloads the leader's complete snapshot into a file and syncs it to disk. */
  public CompletableFuture<Fetched> fetch(long leaderId) {
    return CompletableFuture.supplyAsync(
        () -> {
          String address = links.address(leaderId);
          if (address == null) {
            throw new IllegalStateException("the leader's address is unknown");
          }
          Path file = file("from");
          boolean whole = false;
          try (PeerLink link = links.transferLink(leaderId, address)) {
            Fetched fetched = receive(link, file);
            whole = true;
            return fetched;
          } catch (IOException e) {
            throw new CompletionException(e);
          } finally {
            measures.of(leaderId).snapshotReceived(whole);
            deleteUnless(whole, file);
          }
        },
        threads.transfers());
  }

  /** Deletes the file if the transfer failed, because the log may need the space. */
  private static void deleteUnless(boolean whole, Path file) {
    try {
      if (!whole) {
        Files.deleteIfExists(file);
      }
    } catch (IOException e) {
      LOG.warn("a snapshot file could not be deleted; it will be deleted at the next startup", e);
    }
  }

  /** The leader's reply to a request for a snapshot. */
  private record Offered(long number, LogPosition position, long size, LogEntryProto members) {
    static Offered read(ByteBuf body) {
      return new Offered(
          body.readLong(),
          new LogPosition(body.readLong(), body.readLong()),
          body.readLong(),
          Payload.parse(body, LogEntryProto.parser()));
    }
  }

  private Fetched receive(PeerLink link, Path file) throws IOException {
    long startNanos = System.nanoTime();
    long synced;
    Offered opened =
        await(link.call(Frame.SNAPSHOT_OPEN, Payload.EMPTY, OPEN_MAX, Offered::read), OPEN_MAX);
    long size = opened.size;
    directory.checkRoomFor(size);
    LOG.atInfo().addKeyValue("bytes", size).log("receiving a copy of the leader's store");
    MessageDigest digest = Digests.sha256();
    try (FileChannel out =
        FileChannel.open(file, StandardOpenOption.CREATE_NEW, StandardOpenOption.WRITE)) {
      for (long at = 0; at < size; ) {
        directory.checkRoomLeft();
        ByteBuffer piece = piece(link, opened.number, at);
        if (!piece.hasRemaining()) {
          throw new IOException("the snapshot ended early");
        }
        digest.update(piece.duplicate());
        at += piece.remaining();
        while (piece.hasRemaining()) {
          out.write(piece);
        }
      }
      long written = System.nanoTime();
      out.force(true);
      synced = System.nanoTime() - written;
    }
    if (!MessageDigest.isEqual(digest.digest(), piece(link, opened.number, size).array())) {
      throw new IOException("the snapshot's checksum is wrong");
    }
    machine.checkSuccessor(file);
    measures.observer().received(System.nanoTime() - startNanos, synced);
    // Use the snapshot's index, so that this membership supersedes any uncommitted membership
    // entries in the old log.
    LogEntryProto members = opened.members.toBuilder().setIndex(opened.position.index()).build();
    return new Fetched(ReceivedSnapshot.persist(file, opened.position, members), members);
  }

  private static ByteBuffer piece(PeerLink link, long number, long offset) throws IOException {
    return await(
        link.call(
            Frame.SNAPSHOT_READ,
            Payload.ofLongs(number, offset),
            IDLE_MAX,
            SnapshotFiles::copyBytes),
        IDLE_MAX);
  }

  private static ByteBuffer copyBytes(ByteBuf body) {
    byte[] bytes = new byte[body.readableBytes()];
    body.readBytes(bytes);
    return ByteBuffer.wrap(bytes);
  }

  private static <T> T await(CompletableFuture<T> reply, Duration atMost) throws IOException {
    try {
      return reply.get(atMost.toMillis(), TimeUnit.MILLISECONDS);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new IOException("interrupted", e);
    } catch (ExecutionException e) {
      throw PeerError.of(e);
    } catch (TimeoutException e) {
      throw new IOException("no response within " + atMost, e);
    }
  }

  @Override
  public void close() {
    outgoing.forEach((from, opened) -> opened.end(measures.of(from), false));
  }
}
