package dev.rowan.features.backup.archive;

import dev.rowan.features.backup.bucket.Bucket;
import dev.rowan.features.backup.bucket.BucketException;
import java.io.EOFException;
import java.io.IOException;
import java.io.InputStream;
import java.io.InterruptedIOException;
import java.time.Duration;
import org.jspecify.annotations.Nullable;

/**
 * A stream of an object's bytes that resumes at its current offset if the connection breaks. Not
 * thread-safe.
 */
final class Download extends InputStream {

  /** The maximum number of consecutive attempts that fail without reading any data. */
  private static final int ATTEMPTS = 10;

  /** The delay before retrying after a temporary failure. */
  private static final Duration PAUSE = Duration.ofSeconds(3);

  private final Bucket bucket;
  private final String name;
  private final long bytesMin;
  private @Nullable InputStream in;
  private long position;
  private int failures;

  private Download(Bucket bucket, String name, long bytesMin) {
    this.bucket = bucket;
    this.name = name;
    this.bytesMin = bytesMin;
  }

  /**
   * Opens an object, or returns null if it doesn't exist.
   *
   * @param bytesMin the minimum expected size; if the stream ends earlier, the connection is
   *     considered broken
   */
  static @Nullable InputStream open(Bucket bucket, String name, long bytesMin) throws IOException {
    Download download = new Download(bucket, name, bytesMin);
    return download.connect() == null ? null : download;
  }

  private @Nullable InputStream connect() throws IOException {
    while (true) {
      try {
        in = bucket.get(name, position);
        return in;
      } catch (BucketException e) {
        if (++failures >= ATTEMPTS || !e.isTemporary()) {
          throw e;
        }
        pause();
      }
    }
  }

  private static void pause() throws InterruptedIOException {
    try {
      Thread.sleep(PAUSE);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new InterruptedIOException("interrupted");
    }
  }

  @Override
  public int read() throws IOException {
    byte[] one = new byte[1];
    return readNBytes(one, 0, 1) == 0 ? -1 : Byte.toUnsignedInt(one[0]);
  }

  @Override
  public int read(byte[] buffer, int offset, int length) throws IOException {
    while (true) {
      InputStream open = in == null ? connect() : in;
      if (open == null) {
        throw new BucketException("the object was deleted during the download", null);
      }
      try {
        return counted(open.read(buffer, offset, length));
      } catch (IOException | RuntimeException e) {
        close();
        if (++failures >= ATTEMPTS || Thread.currentThread().isInterrupted()) {
          throw new BucketException(ArchiveRestore.describe(e), e);
        }
      }
    }
  }

  private int counted(int read) throws EOFException {
    if (read < 0 && position < bytesMin) {
      throw new EOFException("the download ended after " + position + " of " + bytesMin + " bytes");
    }
    if (read > 0) {
      position += read;
      failures = 0;
    }
    return read;
  }

  @Override
  public void close() {
    try (InputStream _ = in) {
      in = null;
    } catch (IOException e) {
      // The failure is ignored because closing a read-only connection can't lose data.
    }
  }
}
