package dev.rowan.features.backup.bucket;

import com.google.common.io.ByteSource;
import java.io.InputStream;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * A set of named objects under one prefix. Slashes in names separate directories. Thread-safe; all
 * methods block.
 */
public interface Bucket extends AutoCloseable {
  /** Creates the directory if the bucket is stored in one. An S3 bucket must already exist. */
  default void prepare() throws BucketException {}

  /**
   * Makes subsequent calls wait and retry when the server throttles them. Command-line tools need
   * this because they don't retry the whole operation.
   */
  default void retryWhenThrottled() {}

  /**
   * Returns the mount point of the disk that stores the objects, or an empty string if they are not
   * on a mounted disk.
   */
  default String mountPoint() throws BucketException {
    return "";
  }

  /**
   * Stores or replaces an object. The object is durable once this method returns, and readers never
   * see a partial object. After a failure, the object may still exist or appear later.
   */
  void put(String name, ByteSource content) throws BucketException;

  /**
   * Stores a small object unless it already exists. Some servers overwrite it anyway, so the caller
   * must read it back to find out which writer succeeded.
   */
  void putIfAbsent(String name, ByteSource content) throws BucketException;

  /** Opens an object, or returns null if it doesn't exist. */
  default @Nullable InputStream get(String name) throws BucketException {
    return get(name, 0);
  }

  /** Opens an object at an offset, or returns null if it doesn't exist. */
  @Nullable InputStream get(String name, long from) throws BucketException;

  /**
   * Lists the objects and subdirectories of a directory, non-recursively and in no particular
   * order.
   *
   * @param directory an empty string for the root, otherwise a path with a trailing slash
   */
  List<Entry> list(String directory) throws BucketException;

  /**
   * An object or a directory.
   *
   * @param name the name relative to the parent directory. A directory's name ends with a slash
   */
  record Entry(String name, long bytes) {}

  /** Deletes an object if it exists. */
  void delete(String name) throws BucketException;

  /** Deletes an object, unless it is still protected by an object lock. */
  default void deleteUnlessLocked(String name) throws BucketException {
    try {
      delete(name);
    } catch (BucketException e) {
      if (!e.isLocked()) {
        throw e;
      }
    }
  }

  /** Aborts the incomplete uploads that a crash left in a directory, freeing their space. */
  void abortUploads(String directory) throws BucketException;

  @Override
  void close();
}
