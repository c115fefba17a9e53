package dev.rowan.backup.snapshot;

import com.google.common.io.ByteSource;
import java.io.IOException;
import java.io.InputStream;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;

/**
 * A part of an open file. Each stream has its own position, and closing it leaves the file open.
 */
final class FileRegion extends ByteSource {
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
