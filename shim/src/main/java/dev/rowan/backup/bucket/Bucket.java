package dev.rowan.backup.bucket;

import com.google.common.io.ByteSource;
import java.io.InputStream;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Named objects below one prefix. Slashes in names separate directories. Any thread; all methods block.
 */
public interface Bucket extends AutoCloseable {
  /** Creates the place for the objects if that is Rowan's job. */
  default void prepare() throws BucketException {}

  /** Makes later calls wait for a server that throttles. A command has no next attempt. */
  default void outlastThrottling() {}

  /** Where the disk that holds the objects is mounted; empty if there is none. */
  default String mountPoint() throws BucketException {
    return "";
  }

  /**
   * Stores an object, or replaces it. On return it is durable. Nobody ever sees a part of it. After
   * a failure it may exist, or appear later.
   */
  void put(String name, ByteSource content) throws BucketException;

  /**
   * Stores a small object unless it exists. Some servers replace it anyway, so read it to learn who
   * was first.
   */
  void putIfAbsent(String name, ByteSource content) throws BucketException;

  /** Opens an object; null if it doesn't exist. */
  default @Nullable InputStream get(String name) throws BucketException {
    return get(name, 0);
  }

  /** Opens an object at an offset; null if it doesn't exist. */
  @Nullable InputStream get(String name, long from) throws BucketException;

  /**
   * Lists the objects and directories directly in a directory, in any order.
   *
   * @param folder empty for the top, otherwise with a slash at its end
   */
  List<Entry> list(String folder) throws BucketException;

  /**
   * An object or a directory.
   *
   * @param name without its directory. A directory's name ends with a slash
   */
  record Entry(String name, long bytes) {}

  /** Deletes an object if it exists. */
  void delete(String name) throws BucketException;

  /** Deletes an object, unless a lock of the bucket still protects it. */
  default void deleteUnlessLocked(String name) throws BucketException {
    try {
      delete(name);
    } catch (BucketException e) {
      if (!e.isLocked()) {
        throw e;
      }
    }
  }

  /** Frees the space of uploads into a directory that a crash interrupted. */
  void abortUploads(String folder) throws BucketException;

  @Override
  void close();
}
