package dev.rowan.backup.archive;

import java.io.IOException;
import java.io.OutputStream;
import java.util.zip.Deflater;
import java.util.zip.GZIPOutputStream;

/**
 * Writes gzip at its fastest level. Encrypted and compressed values don't shrink, and take the most
 * time. So after a sample that hardly shrank, it stores some megabytes as they are.
 */
final class QuickGzip extends GZIPOutputStream {
  private static final int BUFFER_BYTES = 1 << 16;
  private static final long SAMPLE_BYTES = 256L << 10;
  private static final long STORED_BYTES = 8L << 20;

  /** Size after compression, in percent, above which compression isn't worth its time. */
  private static final int USELESS_PERCENT = 85;

  private boolean storing;
  private long readBefore;
  private long writtenBefore;

  QuickGzip(OutputStream out) throws IOException {
    super(out, BUFFER_BYTES);
    def.setLevel(Deflater.BEST_SPEED);
  }

  @Override
  public synchronized void write(byte[] bytes, int from, int length) throws IOException {
    super.write(bytes, from, length);
    long read = def.getBytesRead() - readBefore;
    if (read >= (storing ? STORED_BYTES : SAMPLE_BYTES)) {
      long written = def.getBytesWritten() - writtenBefore;
      storing = !storing && written * 100 > read * USELESS_PERCENT;
      def.setLevel(storing ? Deflater.NO_COMPRESSION : Deflater.BEST_SPEED);
      readBefore += read;
      writtenBefore += written;
    }
  }
}
