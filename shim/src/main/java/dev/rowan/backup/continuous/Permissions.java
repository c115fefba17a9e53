package dev.rowan.backup.continuous;

import com.google.common.io.ByteSource;
import dev.rowan.backup.archive.Archive;
import dev.rowan.backup.bucket.Bucket;
import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;

/**
 * Makes each kind of call once at the start. A missing right to delete would show only in a week.
 */
final class Permissions {
  private Permissions() {}

  private interface Call {
    void run() throws IOException;
  }

  /**
   * Writes, reads, lists and deletes a small object. Blocks.
   *
   * @throws IOException naming each call that failed
   */
  static void check(Archive archive, long memberId) throws IOException {
    Bucket bucket = archive.bucket();
    String probe = "probe-" + Long.toHexString(memberId);
    byte[] content = probe.getBytes(StandardCharsets.US_ASCII);
    bucket.prepare();
    bucket.put(probe, ByteSource.wrap(content));
    List<Call> calls =
        List.of(
            () -> {
              try (InputStream in = bucket.get(probe)) {
                if (in == null || !Arrays.equals(in.readAllBytes(), content)) {
                  throw new IOException(archive + " does not return what was written to it");
                }
              }
            },
            archive::claims,
            () -> bucket.delete(probe),
            () -> bucket.abortUploads(probe + "/"));
    List<String> errors = new ArrayList<>();
    for (Call call : calls) {
      try {
        call.run();
      } catch (IOException e) {
        errors.add(e.getMessage());
      }
    }
    if (!errors.isEmpty()) {
      throw new IOException(String.join("; ", errors));
    }
  }
}
