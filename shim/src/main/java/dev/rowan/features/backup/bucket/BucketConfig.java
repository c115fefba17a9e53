package dev.rowan.features.backup.bucket;

import java.net.URI;
import java.nio.file.Path;
import org.jspecify.annotations.Nullable;

/** The location of an archive. The string form is the archive's URL. Immutable. */
public sealed interface BucketConfig {
  /** Opens the bucket without contacting it. */
  Bucket open();

  /** A directory on a mounted file system. */
  record Directory(Path path) implements BucketConfig {
    @Override
    public Bucket open() {
      return new DirectoryBucket(path);
    }

    @Override
    public String toString() {
      return "file://" + path;
    }
  }

  /**
   * A prefix in an S3 bucket.
   *
   * @param prefix an empty string, or a prefix with a trailing slash
   * @param endpoint null to use the endpoint given by the AWS environment variables or the region
   * @param caFile null to use the CAs that Java trusts by default
   * @param pathStyle whether the bucket name goes in the URL's path instead of its host name
   * @param kmsKeyId the key for SSE-KMS, or null for the bucket's default encryption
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
