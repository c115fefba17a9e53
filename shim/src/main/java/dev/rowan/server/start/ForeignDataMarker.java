package dev.rowan.server.start;

import dev.rowan.dialects.endpoint.Endpoint;
import dev.rowan.features.quorum.QuorumConfig;
import dev.rowan.server.start.Finding.Foreign;
import dev.rowan.server.start.Finding.KineData;
import dev.rowan.server.start.Finding.RowanStore;
import dev.rowan.server.start.Finding.Unreadable;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A small marker file next to a SQLite store. It lists the etcd or kine data that was in the
 * store's directory when the store was last started. Any unlisted data must have been written
 * since. Without the marker, new data couldn't be distinguished from data that an operator kept on
 * purpose.
 *
 * <p>The first line is the store's cluster id, because the marker may outlive the store. Each
 * further line describes one etcd or kine database: the revision of its latest put, followed by its
 * {@link #name}.
 */
final class ForeignDataMarker {
  private static final Logger LOG = LoggerFactory.getLogger(ForeignDataMarker.class);

  private static final String ANY_STORE = "*";
  private static final Pattern NEIGHBOUR = Pattern.compile("(?m)^(-?[0-9]{1,18}) (.+)$");

  private ForeignDataMarker() {}

  /**
   * Returns the revision of the latest put in each etcd or kine database that the marker lists,
   * keyed by {@link #name}. Returns null if this store has no marker.
   */
  static @Nullable Map<String, Long> read(Endpoint store, RowanStore found) {
    String content = content(store);
    String first = content == null ? "" : content.lines().findFirst().orElse("");
    if (content == null
        || !(first.equals(ANY_STORE)
            || first.equals(Long.toHexString(found.summary().clusterId())))) {
      return null;
    }
    Map<String, Long> neighbours = new HashMap<>();
    NEIGHBOUR
        .matcher(content)
        .results()
        .forEach(line -> neighbours.put(line.group(2), Long.parseLong(line.group(1))));
    return neighbours;
  }

  /**
   * Returns whether the marker contains a cluster id, which means that a store has been served from
   * this SQLite file.
   */
  static boolean namesStore(Endpoint store) {
    String content = content(store);
    return content != null && !content.isEmpty() && !content.startsWith(ANY_STORE);
  }

  static void set(Endpoint store, long clusterId, List<Finding> neighbours) {
    write(
        store,
        neighbours.stream()
            .map(data ->
                (data instanceof Foreign known ? known.newestPut() : Foreign.UNKNOWN)
                    + " "
                    + name(data)
                    + "\n")
            .collect(Collectors.joining("", Long.toHexString(clusterId) + "\n", "")));
  }

  /**
   * Writes a marker for a store that is about to be bulk loaded, and whose cluster id is not known
   * yet.
   */
  static void setForNewStore(Endpoint store) {
    write(store, ANY_STORE + "\n");
  }

  static void clear(Endpoint store) {
    write(store, null);
  }

  /**
   * Returns the name under which the marker lists the given etcd or kine data. The name omits the
   * directory, which may be mounted under a different path at the next startup.
   */
  static String name(Finding data) {
    Endpoint location =
        data instanceof KineData kine
            ? kine.location()
            : data instanceof Unreadable unreadable ? unreadable.location() : null;
    return location instanceof Endpoint.Sqlite(Path file) ? "kine " + file.getFileName() : "etcd";
  }

  private static @Nullable String content(Endpoint store) {
    try {
      return store instanceof Endpoint.Sqlite(Path file)
          ? Files.readString(markerFile(file))
          : null;
    } catch (IOException e) {
      return null;
    }
  }

  /**
   * Writes the marker, or deletes it if the content is null. Failures are tolerated, so that the
   * server can start even on a full disk.
   */
  private static void write(Endpoint store, @Nullable String content) {
    if (!(store instanceof Endpoint.Sqlite(Path file)) || Objects.equals(content, content(store))) {
      return;
    }
    try {
      Files.deleteIfExists(markerFile(file));
      if (content != null) {
        Files.writeString(markerFile(file), content, StandardOpenOption.CREATE_NEW);
      }
    } catch (IOException e) {
      LOG.debug("cannot update the marker file next to the store", e);
    }
  }

  /**
   * Returns the path of the marker. A quorum member keeps the marker in its Raft log directory, so
   * that the marker doesn't survive a restore. A stale marker couldn't be detected by its cluster
   * id, because a restored quorum may keep the same id.
   */
  private static Path markerFile(Path store) {
    Path log = store.resolveSibling(QuorumConfig.DIRECTORY);
    return Files.isDirectory(log) ? log.resolve("neighbours") : Path.of(store + "-neighbours");
  }
}
