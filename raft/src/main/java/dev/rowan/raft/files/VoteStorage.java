package dev.rowan.raft.files;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import java.io.IOException;
import java.nio.channels.ClosedByInterruptException;
import java.util.function.Consumer;
import org.apache.ratis.protocol.RaftPeerId;
import org.apache.ratis.server.RaftServerConfigKeys.Log.CorruptionPolicy;
import org.apache.ratis.server.storage.RaftStorage;
import org.apache.ratis.server.storage.RaftStorageDirectory;
import org.apache.ratis.server.storage.RaftStorageMetadata;
import org.apache.ratis.server.storage.RaftStorageMetadataFile;

/**
 * Wraps Ratis' storage so that a failed write leaves the previous vote file intact. Ratis itself
 * would rename the empty new file over the old one, so a full disk would prevent the member from
 * ever starting again. Thread-safe.
 */
public final class VoteStorage implements RaftStorage, RaftStorageMetadataFile {
  private final RaftStorage storage;
  private final Consumer<Throwable> onFailure;

  @GuardedBy("this")
  private RaftStorageMetadata stored;

  /**
   * Wraps the given storage.
   *
   * @param onFailure stops the member if a write fails, because Ratis would otherwise continue in a
   *     term that was never persisted
   */
  public VoteStorage(RaftStorage storage, Consumer<Throwable> onFailure) throws IOException {
    this.onFailure = onFailure;
    this.storage = storage;
    this.stored = storage.getMetadataFile().getMetadata();
  }

  @Override
  public synchronized RaftStorageMetadata getMetadata() {
    return stored;
  }

  @Override
  public synchronized void persist(RaftStorageMetadata vote) throws IOException {
    if (vote.equals(stored)) {
      return;
    }
    RaftPeerId votedFor = vote.getVotedFor();
    try {
      new VoteFile(vote.getTerm(), votedFor.toString().isEmpty() ? 0 : Peers.id(votedFor))
          .replace(getStorageDir().getCurrentDir().toPath());
      stored = vote;
    } catch (ClosedByInterruptException e) {
      // The write may merely have been interrupted, because Ratis abandoned an election or is
      // shutting down.
      throw e;
    } catch (IOException e) {
      onFailure.accept(e);
      throw e;
    }
  }

  @Override
  public RaftStorageMetadataFile getMetadataFile() {
    return this;
  }

  @Override
  public void initialize() throws IOException {
    storage.initialize();
  }

  @Override
  public RaftStorageDirectory getStorageDir() {
    return storage.getStorageDir();
  }

  @Override
  public CorruptionPolicy getLogCorruptionPolicy() {
    return storage.getLogCorruptionPolicy();
  }

  @Override
  public void close() throws IOException {
    storage.close();
  }
}
