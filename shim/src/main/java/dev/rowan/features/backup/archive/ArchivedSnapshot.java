package dev.rowan.features.backup.archive;

import com.google.common.io.ByteSource;
import com.google.common.io.ByteStreams;
import com.google.protobuf.ByteString;
import dev.rowan.base.command.TempFile;
import dev.rowan.dialects.LogException;
import dev.rowan.features.backup.snapshot.Snapshots;
import dev.rowan.proto.rowanpb.Ready;
import dev.rowan.store.Store;
import dev.rowan.support.Digests;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.nio.file.Path;
import java.security.MessageDigest;
import java.time.InstantSource;
import java.util.Objects;

/**
 * The snapshot of a generation, which is kept in encoded form in a temporary file until it is
 * uploaded. Not thread-safe.
 */
public final class ArchivedSnapshot implements AutoCloseable {
  private static final int BUFFER_BYTES = 1 << 16;

  private final String generation;
  private final TempFile encoded;
  private final Ready ready;

  private ArchivedSnapshot(String generation, TempFile encoded, Ready ready) {
    this.generation = generation;
    this.encoded = encoded;
    this.ready = ready;
  }

  /**
   * Takes a snapshot of a running store. The snapshot's head, timestamp and rows all come from the
   * same scan.
   *
   * @param known the fields of the generation's {@code ready} object that don't depend on the
   *     snapshot
   * @param directory a directory with enough space for both the store and its compressed copy
   */
  public static ArchivedSnapshot take(
      Store store,
      Archive archive,
      String generation,
      Ready known,
      Path directory,
      InstantSource clock)
      throws IOException, LogException {
    Ready.Builder ready =
        known.toBuilder().setVersion(Archive.VERSION).setKey(archive.keys().current());
    TempFile encoded = TempFile.open(directory, 0);
    try (TempFile plain = TempFile.open(directory, store.bytesInUse())) {
      Snapshots.write(
          store, plain, head -> ready.setHead(Segments.encode(head)).setTimeMs(clock.millis()));
      ByteSource content = plain.content();
      try (OutputStream out = archive.encode(generation, 0, encoded.appending());
          InputStream in = content.openStream()) {
        ByteString sha256 = copy(in, out);
        sha256.writeTo(out);
        ready.setBytes(content.size()).setSha256(sha256);
      }
      return new ArchivedSnapshot(generation, encoded, ready.build());
    } catch (IOException | LogException | RuntimeException e) {
      encoded.close();
      throw e;
    }
  }

  /** Copies a stream, and returns its SHA-256. */
  private static ByteString copy(InputStream in, OutputStream out) throws IOException {
    MessageDigest sha256 = Digests.sha256();
    byte[] buffer = new byte[BUFFER_BYTES];
    for (int read = in.read(buffer); read >= 0; read = in.read(buffer)) {
      sha256.update(buffer, 0, read);
      out.write(buffer, 0, read);
    }
    return ByteString.copyFrom(sha256.digest());
  }

  /** Returns the snapshot's metadata. Storing this metadata makes the generation restorable. */
  public Ready ready() {
    return ready;
  }

  /** Uploads the snapshot, and returns the size of its object. */
  public long upload(Archive archive) throws IOException {
    archive.put(generation + "/" + RestorePoint.SNAPSHOT, encoded.content());
    return encoded.channel().size();
  }

  /** Downloads a snapshot to a stream, omitting the trailing checksum, and verifies it. */
  static void download(Archive archive, RestorePoint snapshot, OutputStream out)
      throws IOException {
    Ready ready = Objects.requireNonNull(snapshot.generation().ready());
    ByteString sha256 =
        archive.read(snapshot, content -> copy(ByteStreams.limit(content, ready.getBytes()), out));
    if (!sha256.equals(ready.getSha256())) {
      throw new ArchiveException(
          snapshot.name() + " is damaged: its SHA-256 checksum does not match");
    }
  }

  @Override
  public void close() throws IOException {
    encoded.close();
  }
}
