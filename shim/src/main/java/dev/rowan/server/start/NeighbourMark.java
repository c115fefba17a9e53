package dev.rowan.server.start;

import dev.rowan.dialects.endpoint.Endpoint;
import dev.rowan.quorum.QuorumConfig;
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
 * A small file next to a SQLite store, which records the data of etcd or kine that the directory
 * had when the store was last served. Any other data is then known to be newer than that start.
 * Without the mark, it may be what an operator left behind on purpose.
 *
 * <p>The first line is the store's cluster id, because the mark may outlive the store. Each further
 * line has the revision of a neighbour's newest put, and its name.
 */
final class NeighbourMark {
  private static final Logger LOG = LoggerFactory.getLogger(NeighbourMark.class);

  private static final String ANY_STORE = "*";
  private static final Pattern NEIGHBOUR = Pattern.compile("(?m)^(-?[0-9]{1,18}) (.+)$");

  private NeighbourMark() {}

  /** Returns the newest puts by {@link #name}; null if this store has no mark. */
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

  /** Whether a store has been served from the file. */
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

  /** Marks a store that is about to be filled, and whose cluster id is not known yet. */
  static void setForNext(Endpoint store) {
    write(store, ANY_STORE + "\n");
  }

  static void clear(Endpoint store) {
    write(store, null);
  }

  /** The directory may be mounted under another path at the next start. */
  static String name(Finding data) {
    Endpoint location =
        data instanceof KineData kine
            ? kine.location()
            : data instanceof Unreadable unreadable ? unreadable.location() : null;
    return location instanceof Endpoint.Sqlite(Path file) ? "kine " + file.getFileName() : "etcd";
  }

  private static @Nullable String content(Endpoint store) {
    try {
      return store instanceof Endpoint.Sqlite(Path file) ? Files.readString(of(file)) : null;
    } catch (IOException e) {
      return null;
    }
  }

  /** A failure doesn't stop the start, because the disk may be full. */
  private static void write(Endpoint store, @Nullable String content) {
    if (!(store instanceof Endpoint.Sqlite(Path file)) || Objects.equals(content, content(store))) {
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

  /**
   * A restored quorum may have the cluster id of its predecessor. So a member keeps its mark with
   * its log, which a restore never reuses.
   */
  private static Path of(Path store) {
    Path log = store.resolveSibling(QuorumConfig.FOLDER);
    return Files.isDirectory(log) ? log.resolve("neighbours") : Path.of(store + "-neighbours");
  }
}
