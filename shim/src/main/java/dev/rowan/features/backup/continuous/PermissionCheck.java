package dev.rowan.features.backup.continuous;

import com.google.common.io.ByteSource;
import dev.rowan.features.backup.archive.Archive;
import dev.rowan.features.backup.bucket.Bucket;
import dev.rowan.features.backup.bucket.BucketException;
import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.security.SecureRandom;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;

/**
 * Tries each kind of bucket request once at startup. Otherwise a missing permission to delete
 * objects would go unnoticed until the first backup expires, a week later.
 */
final class PermissionCheck {

  private PermissionCheck() {}

  private interface Call {
    void run() throws IOException;
  }

  static String probeName(long id) {
    return "probe-" + Long.toHexString(id);
  }

  /**
   * Writes, reads, lists and deletes a small object. This method blocks.
   *
   * @throws IOException if any request failed; the message lists every failure
   */
  static void check(Archive archive, long memberId) throws IOException {
    Bucket bucket = archive.bucket();
    String probe = probeName(memberId);
    try {
      bucket.put(probe, content(probe));
    } catch (BucketException e) {
      if (!e.isLocked()) {
        throw e;
      }
    }
    List<Call> calls =
        List.of(
            () -> checkRead(archive, probe),
            () -> checkListed(archive, probe),
            () -> bucket.deleteUnlessLocked(probe),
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

  /**
   * Verifies that listings reflect the contents of the bucket, by writing an object and looking for
   * it in a listing.
   */
  static void verifyListing(Archive archive) throws BucketException {
    String probe = probeName(new SecureRandom().nextLong());
    archive.bucket().put(probe, content(probe));
    try {
      checkListed(archive, probe);
    } finally {
      try {
        archive.bucket().delete(probe);
      } catch (BucketException e) {
        // Ignored, because the permission check at startup reports this failure.
      }
    }
  }

  private static ByteSource content(String probe) {
    return ByteSource.wrap(probe.getBytes(StandardCharsets.US_ASCII));
  }

  private static void checkRead(Archive archive, String probe) throws IOException {
    try (InputStream in = archive.bucket().get(probe)) {
      if (in == null || !Arrays.equals(in.readAllBytes(), content(probe).read())) {
        throw new IOException(archive + " does not return what was written to it");
      }
    }
  }

  private static void checkListed(Archive archive, String probe) throws BucketException {
    if (archive.bucket().list("").stream().noneMatch(entry -> entry.name().equals(probe))) {
      throw new BucketException(archive + " does not list what was written to it", null);
    }
  }
}
