package dev.rowan.backup.bucket;

import java.net.URI;
import java.nio.file.Path;
import org.jspecify.annotations.Nullable;

/** The location of an archive. Its text is its URL. Immutable. */
public sealed interface BucketConfig {
  /** Opens the bucket without contacting it. */
  Bucket open();

  /** A directory on a mounted file system. */
  record Folder(Path path) implements BucketConfig {
    @Override
    public Bucket open() {
      return new FolderBucket(path);
    }

    @Override
    public String toString() {
      return "file://" + path;
    }
  }

  /**
   * A prefix in an S3 bucket.
   *
   * @param prefix empty, or with a slash at its end
   * @param endpoint null for the one that AWS' variables or the region name
   * @param caFile null for the authorities that Java trusts
   * @param pathStyle whether the bucket's name is in the path instead of the host
   * @param kmsKeyId the key for SSE-KMS; null for the bucket's default encryption
   */
  record S3(
      String bucket,
      String prefix,
      @Nullable URI endpoint,
      @Nullable Path caFile,
      boolean pathStyle,
      @Nullable String kmsKeyId)
      implements BucketConfig {
    @Override
    public Bucket open() {
      return new S3Bucket(this);
    }

    @Override
    public String toString() {
      return ("s3://" + bucket + "/" + prefix).replaceFirst("/$", "");
    }
  }
}
