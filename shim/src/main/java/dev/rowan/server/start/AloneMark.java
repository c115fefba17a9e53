package dev.rowan.server.start;

import dev.rowan.dialects.endpoint.Endpoint;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.Objects;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A small file next to a SQLite store, which records that the directory had no data of etcd or kine
 * when the store was last served. Such data is then known to be newer than that start. Without the
 * mark, it may be what an operator left behind on purpose.
 */
final class AloneMark {
  private static final Logger LOG = LoggerFactory.getLogger(AloneMark.class);

  private static final String ANY_STORE = "";

  private AloneMark() {}

  /** The mark names its store, because it may outlive it. */
  static boolean isSet(Endpoint store, long clusterId) {
    String content = read(store);
    return ANY_STORE.equals(content) || name(clusterId).equals(content);
  }

  static void set(Endpoint store, long clusterId) {
    write(store, name(clusterId));
  }

  /** Marks a store that is about to be filled, and whose cluster id is not known yet. */
  static void setForNext(Endpoint store) {
    write(store, ANY_STORE);
  }

  static void clear(Endpoint store) {
    write(store, null);
  }

  private static String name(long clusterId) {
    return Long.toHexString(clusterId) + "\n";
  }

  private static @Nullable String read(Endpoint store) {
    try {
      return store instanceof Endpoint.Sqlite(Path file) ? Files.readString(of(file)) : null;
    } catch (IOException e) {
      return null;
    }
  }

  /** A failure doesn't stop the start, because the disk may be full. */
  private static void write(Endpoint store, @Nullable String content) {
    if (!(store instanceof Endpoint.Sqlite(Path file)) || Objects.equals(content, read(store))) {
      return;
    }
    try {
      Files.deleteIfExists(of(file));
      if (content != null) {
        Files.writeString(of(file), content, StandardOpenOption.CREATE_NEW);
      }
    } catch (IOException e) {
      LOG.debug("the mark next to the store cannot be changed", e);
    }
  }

  private static Path of(Path store) {
    return Path.of(store + "-alone");
  }
}
