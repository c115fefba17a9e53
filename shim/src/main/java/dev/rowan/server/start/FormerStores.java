package dev.rowan.server.start;

import dev.rowan.dialects.endpoint.Endpoint;
import dev.rowan.server.config.KineFlags;
import dev.rowan.server.config.ServerConfig;
import java.io.IOException;
import java.nio.file.DirectoryIteratorException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.LinkedHashSet;
import java.util.Set;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Finds files that a server left behind while it ran with a different name or endpoint. These files
 * are only hints, because several servers may share a working directory.
 */
final class FormerStores {
  private static final Logger LOG = LoggerFactory.getLogger(FormerStores.class);

  private FormerStores() {}

  /** Returns whether the store is in the default data directory of a server with the given name. */
  static boolean isInDefaultDirectory(ServerConfig config, String name) {
    return config.endpoint() instanceof Endpoint.Sqlite(Path file)
        && file.endsWith(Path.of(name + ".rowan", Endpoint.DEFAULT_FILE));
  }

  /**
   * Lists the files of other stores, and the {@link LastServed} records that refer to other
   * databases.
   *
   * @param empty whether the server's store has never been written to. If false, only {@link
   *     LastServed} records are searched for, and only if the server's store is a SQLite file
   * @param member whether the server is a quorum member, in which case other members may share the
   *     working directory
   */
  static Set<Path> find(ServerConfig config, boolean empty, boolean member) {
    Endpoint own = config.endpoint();
    Path ownFile = own instanceof Endpoint.Sqlite(Path file) ? absolute(file) : null;
    Path kineFile = absolute(KineFlags.DEFAULT_FILE);
    Set<Path> directories = new LinkedHashSet<>();
    directories.add(absolute(Startup.recordFile(config).resolveSibling("")));
    if (empty || kineFile.equals(ownFile)) {
      directories.add(absolute(Path.of("default.rowan")));
    }
    Set<Path> found = new LinkedHashSet<>();
    if (empty && !member) {
      addDefaultDirectories(directories);
      found.add(kineFile);
    }
    for (Path directory : directories) {
      if (empty) {
        found.add(directory.resolve(Endpoint.DEFAULT_FILE));
      }
      Path file = LastServed.file(own, directory);
      LastServed record = empty || ownFile != null ? LastServed.read(file) : null;
      if (record != null && record.location() != LastServed.location(own)) {
        found.add(file);
      }
    }
    found.removeIf(file -> !Files.exists(file) || (ownFile != null && isSame(file, ownFile)));
    return found;
  }

  private static boolean isSame(Path one, Path other) {
    try {
      return Files.isSameFile(one, other);
    } catch (IOException e) {
      return false;
    }
  }

  private static void addDefaultDirectories(Set<Path> directories) {
    try (var all = Files.newDirectoryStream(absolute(Path.of("")), "*.rowan")) {
      all.forEach(directories::add);
    } catch (IOException | DirectoryIteratorException e) {
      LOG.debug("the working directory cannot be listed", e);
    }
  }

  private static Path absolute(Path path) {
    return path.toAbsolutePath().normalize();
  }
}
