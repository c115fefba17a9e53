package dev.rowan.base.command;

import com.google.common.io.ByteSource;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.FileStore;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;

/**
 * An anonymous temporary file. It is unlinked right after it is opened, so that its space is freed
 * when it is closed, even if the process is killed. Only its owner can read it.
 *
 * <p>The file always leaves some disk space free for the database. Not thread-safe.
 */
public final class TempFile implements AutoCloseable {
  /**
   * The disk space that must remain free, which is enough for a minute of writes to a busy
   * database.
   */
  static final long FREE_BYTES_MIN = 64L << 20;

  /**
   * The file is synced each time this many bytes have been written. Flushing more in one go would
   * delay the commits of a database on the same disk.
   */
  private static final long UNSYNCED_BYTES = 1L << 20;

  /**
   * A short-lived file isn't synced until it exceeds this size, because it is usually deleted
   * before its data has to reach the disk.
   */
  private static final long SHORT_LIVED_BYTES = 256L << 20;

  /** The number of bytes that are freed in each step when the file is closed. */
  private static final long TRUNCATE_STEP_BYTES = 32L << 20;

  private final FileChannel channel;
  private final FileStore disk;
  private final Path directory;
  private long written;

  /** The file is not synced until it exceeds this size. */
  private long syncedFrom;

  private TempFile(FileChannel channel, FileStore disk, Path directory) {
    this.channel = channel;
    this.disk = disk;
    this.directory = directory;
  }

  /** Thrown if the disk doesn't have enough space for the file. */
  public static final class FullException extends IOException {
    private static final long serialVersionUID = 1;

    private FullException(Path directory, long free, long needed) {
      super(
          directory
              + " has "
              + free
              + " bytes free; "
              + needed
              + " are needed, of which "
              + FREE_BYTES_MIN
              + " must remain free");
    }
  }

  /**
   * Creates and opens a temporary file.
   *
   * @param bytes the expected size
   * @throws FullException if the disk doesn't have enough space for a file of that size
   */
  public static TempFile open(Path directory, long bytes) throws IOException {
    FileStore disk = Files.getFileStore(directory);
    check(disk, directory, bytes);
    Path file = Files.createTempFile(directory, "rowan-snapshot-", ".tmp");
    try {
      FileChannel channel =
          FileChannel.open(file, StandardOpenOption.READ, StandardOpenOption.WRITE);
      return new TempFile(channel, disk, directory);
    } finally {
      Files.delete(file);
    }
  }

  /** Returns the directory if it exists, and otherwise its nearest existing ancestor. */
  public static Path nearestExistingDirectory(Path directory) {
    Path found = directory.toAbsolutePath();
    while (!Files.isDirectory(found) && found.getParent() != null) {
      found = found.getParent();
    }
    return found;
  }

  /** Opens a file that is usually closed within seconds. */
  public static TempFile openShortLived(Path directory) throws IOException {
    TempFile file = open(directory, 0);
    file.syncedFrom = SHORT_LIVED_BYTES;
    return file;
  }

  /** Fails if the directory's disk doesn't have enough space for the given number of bytes. */
  public static void checkSpace(Path directory, long bytes) throws IOException {
    check(Files.getFileStore(directory), directory, bytes);
  }

  private static void check(FileStore disk, Path directory, long bytes) throws IOException {
    long free = disk.getUsableSpace();
    if (free - bytes < FREE_BYTES_MIN) {
      throw new FullException(directory, free, bytes + FREE_BYTES_MIN);
    }
  }

  public FileChannel channel() {
    return channel;
  }

  /**
   * Appends bytes.
   *
   * @throws FullException if the disk has become too full
   */
  public void write(ByteBuffer bytes) throws IOException {
    int size = bytes.remaining();
    while (bytes.hasRemaining()) {
      channel.write(bytes);
    }
    written(size);
  }

  /** Returns a stream that appends to the file. Closing the stream leaves the file open. */
  public OutputStream appending() {
    return new OutputStream() {
      @Override
      public void write(int one) throws IOException {
        write(new byte[] {(byte) one}, 0, 1);
      }

      @Override
      public void write(byte[] bytes, int from, int length) throws IOException {
        TempFile.this.write(ByteBuffer.wrap(bytes, from, length));
      }
    };
  }

  /** Returns the current content of the file, which can be read until the file is closed. */
  public ByteSource content() throws IOException {
    return new FileRegion(channel, 0, channel.size());
  }

  /**
   * Records that bytes were written to the channel, and syncs the file periodically.
   *
   * @throws FullException if the disk has become too full
   */
  public void written(long bytes) throws IOException {
    boolean due = written / UNSYNCED_BYTES != (written + bytes) / UNSYNCED_BYTES;
    written += bytes;
    if (due) {
      check(disk, directory, 0);
      if (written > syncedFrom) {
        channel.force(false);
      }
    }
  }

  /**
   * Closes the file. Its space is freed in several steps, because the file system may discard
   * (TRIM) the freed blocks, which delays database commits.
   */
  @Override
  public void close() throws IOException {
    try (channel) {
      for (long size = channel.size() - TRUNCATE_STEP_BYTES;
          size > syncedFrom;
          size -= TRUNCATE_STEP_BYTES) {
        channel.truncate(size);
        channel.force(false);
      }
    }
  }

  /**
   * A region of an open file. Each stream has its own position, and closing a stream leaves the
   * file open.
   */
  private static final class FileRegion extends ByteSource {
    private final FileChannel file;
    private final long from;
    private final long to;

    FileRegion(FileChannel file, long from, long to) {
      this.file = file;
      this.from = from;
      this.to = to;
    }

    @Override
    public long size() {
      return to - from;
    }

    @Override
    public ByteSource slice(long offset, long length) {
      long first = Math.min(to, from + offset);
      return new FileRegion(file, first, first + Math.min(length, to - first));
    }

    @Override
    public InputStream openStream() {
      return new InputStream() {
        private long position = from;

        @Override
        public int read() throws IOException {
          byte[] one = new byte[1];
          return read(one, 0, 1) < 0 ? -1 : Byte.toUnsignedInt(one[0]);
        }

        @Override
        public int read(byte[] bytes, int offset, int length) throws IOException {
          if (position == to) {
            return -1;
          }
          int wanted = (int) Math.min(length, to - position);
          int read = file.read(ByteBuffer.wrap(bytes, offset, wanted), position);
          position += Math.max(0, read);
          return read;
        }
      };
    }
  }
}
