package dev.rowan.backup.archive;

import java.io.IOException;
import java.io.InputStream;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * A stream that remembers whether it failed. Libraries wrap the exceptions of their source, so the
 * exception alone doesn't tell a broken download from a damaged object. Not thread safe.
 */
final class WatchedStream extends InputStream {
  private final Source source;

  private @Nullable InputStream in;

  private boolean failed;

  /** Opens the stream at the first read. */
  interface Source {
    InputStream open() throws IOException;
  }

  WatchedStream(Source source) {
    this.source = source;
  }

  boolean failed() {
    return failed;
  }

  @Override
  public int read() throws IOException {
    byte[] one = new byte[1];
    return readNBytes(one, 0, 1) == 0 ? -1 : Byte.toUnsignedInt(one[0]);
  }

  @Override
  public int read(byte[] buffer, int offset, int length) throws IOException {
    try {
      if (in == null) {
        in = source.open();
      }
      int read = in.readNBytes(buffer, offset, length);
      return read == 0 && length > 0 ? -1 : read;
    } catch (IOException | RuntimeException e) {
      failed = true;
      throw new IOException(Objects.requireNonNullElse(e.getMessage(), "it ends too early"), e);
    }
  }

  @Override
  public void close() throws IOException {
    if (in != null) {
      in.close();
    }
  }
}
