package dev.rowan.raft;

import com.google.protobuf.ByteString;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CountDownLatch;

/**
 * A state machine that records each applied entry as a string. The entries are written to a file
 * only when the state is persisted.
 */
public final class Ledger implements RaftStateMachine {
  /** Each string is stored as chunks of this length, followed by one shorter chunk. */
  private static final int PART_CHARS = 20_000;

  private final Path file;

  /** All applied entries, including those that haven't been written to the file yet. */
  private final List<String> texts = new ArrayList<>();

  private LogPosition position = LogPosition.NONE;
  private List<Peer> peers = List.of();
  private int installs;
  private boolean failing;
  private int snapshots;

  /** After writing a snapshot, the ledger blocks until this latch reaches zero. */
  private volatile CountDownLatch held = new CountDownLatch(0);

  public Ledger(Path file) {
    this.file = file;
  }

  /** Writes a ledger file to serve as the initial state of a cluster. */
  public static void seed(Path file, String text) throws IOException {
    seed(file, text, new LogPosition(0, 0));
  }

  /** Writes a ledger file that contains one entry and is at the given position. */
  public static void seed(Path file, String text, LogPosition position) throws IOException {
    Ledger seeded = new Ledger(file);
    seeded.texts.add(text);
    seeded.position = position;
    seeded.write(file);
  }

  public synchronized List<String> texts() {
    return List.copyOf(texts);
  }

  public synchronized List<Peer> peers() {
    return peers;
  }

  public synchronized int installs() {
    return installs;
  }

  public synchronized int snapshots() {
    return snapshots;
  }

  /** Makes snapshot installation fail, as if the process had exited at that point. */
  public synchronized void failInstall() {
    failing = true;
  }

  public synchronized LogPosition position() {
    return position;
  }

  @Override
  public synchronized LogPosition applied() throws IOException {
    if (Files.exists(file)) {
      read(file);
    }
    return position;
  }

  @Override
  public synchronized void apply(LogPosition next, ByteString entry) throws IOException {
    if (entry.toStringUtf8().equals("fail")) {
      throw new IOException("as told");
    }
    advance(next);
    texts.add(entry.toStringUtf8());
  }

  @Override
  public synchronized void configured(LogPosition next, List<Peer> members) {
    advance(next);
    peers = members;
  }

  @Override
  public synchronized void skipped(LogPosition next) {
    advance(next);
  }

  private void advance(LogPosition next) {
    if (next.index() != position.index() + 1 || next.term() < position.term()) {
      throw new IllegalStateException(next + " after " + position);
    }
    position = next;
  }

  @Override
  public synchronized LogPosition persist() throws IOException {
    write(file);
    return position;
  }

  /** Makes subsequent snapshots block until the latch reaches zero. */
  public void holdSnapshots(CountDownLatch latch) {
    held = latch;
  }

  @Override
  public LogPosition snapshot(Path to) throws IOException {
    LogPosition written = writeSnapshot(to);
    try {
      held.await();
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new IOException(e);
    }
    return written;
  }

  private synchronized LogPosition writeSnapshot(Path to) throws IOException {
    snapshots++;
    write(to);
    return position;
  }

  @Override
  public synchronized void install(Path from, LogPosition installed) throws IOException {
    if (failing) {
      throw new IOException("as told");
    }
    read(from);
    if (!position.equals(installed)) {
      throw new IllegalStateException("the file is at " + position + ", not at " + installed);
    }
    installs++;
    write(file);
  }

  /** Writes the file atomically, in case the process is killed. */
  private void write(Path to) throws IOException {
    Path temporary = to.resolveSibling(to.getFileName() + ".new");
    try (DataOutputStream out = new DataOutputStream(Files.newOutputStream(temporary))) {
      out.writeLong(position.term());
      out.writeLong(position.index());
      out.writeInt(texts.size());
      for (String text : texts) {
        for (int at = 0; at <= text.length(); at += PART_CHARS) {
          out.writeUTF(text.substring(at, Math.min(text.length(), at + PART_CHARS)));
        }
      }
      out.writeInt(peers.size());
      for (Peer peer : peers) {
        out.writeLong(peer.id());
        out.writeUTF(peer.address());
        out.writeUTF(peer.role().name());
      }
    }
    Files.move(temporary, to, StandardCopyOption.ATOMIC_MOVE, StandardCopyOption.REPLACE_EXISTING);
  }

  private void read(Path from) throws IOException {
    try (DataInputStream in = new DataInputStream(Files.newInputStream(from))) {
      position = new LogPosition(in.readLong(), in.readLong());
      texts.clear();
      for (int left = in.readInt(); left > 0; left--) {
        StringBuilder text = new StringBuilder();
        String part;
        do {
          part = in.readUTF();
          text.append(part);
        } while (part.length() == PART_CHARS);
        texts.add(text.toString());
      }
      peers = new ArrayList<>();
      for (int left = in.readInt(); left > 0; left--) {
        peers.add(new Peer(in.readLong(), in.readUTF(), Peer.Role.valueOf(in.readUTF())));
      }
    }
  }
}
