package dev.rowan.backup.transfer;

import dev.rowan.backup.snapshot.EtcdFolder;
import dev.rowan.base.etcd.StartException;
import dev.rowan.dialects.Head;
import dev.rowan.dialects.LogException;
import dev.rowan.dialects.endpoint.Endpoint;
import dev.rowan.store.model.Origin;
import java.io.IOException;
import java.nio.file.InvalidPathException;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Keeps an old copy from being served. If somebody goes back to the etcd or kine from which a store
 * was imported, the store lacks what is written there. Kubernetes would return to an old state.
 */
public final class NewerSource {
  private static final Logger LOG = LoggerFactory.getLogger(NewerSource.class);

  private NewerSource() {}

  /**
   * Rejects a store whose source was written to after the import. Ignores a source that can't be
   * read: it may be deleted, or in use.
   *
   * @param store where the origin and the head were read
   * @param kine where a kine with the same endpoint has its data
   * @param folders hold parts of the store besides its database
   * @throws StartException naming the ways out
   */
  public static void check(
      @Nullable Origin origin, Head head, Endpoint store, Endpoint kine, List<Path> folders)
      throws StartException {

    if (origin == null) {
      return;
    }
    String source = name(origin, kine);
    long newest = newest(origin, kine, source);
    if (newest <= origin.revision()) {
      return;
    }
    String lost =
        head.revision() > origin.imported()
            ? "Both were written to since, and their changes cannot be merged"
            : "The store lacks what was written there since";
    throw new StartException(
        "this store was imported from %s at revision %d, and that is at revision %d now. %s."
                .formatted(source, origin.revision(), newest, lost)
            + " To use the data of the %s, delete %s, and import again."
                .formatted(origin.program(), files(store, folders))
            + " To use this store, add --ignore-newer-source, or set"
            + " ETCD_IGNORE_NEWER_SOURCE=true");
  }

  /** Rejects a store that etcd's own restore was meant to replace. */
  public static void checkNotRestored(@Nullable Origin origin, Endpoint store, List<Path> folders)
      throws StartException {
    if (store instanceof Endpoint.Sqlite sqlite) {
      EtcdRestore.checkImported(sqlite, origin, files(store, folders));
    }
  }

  private static String name(Origin origin, Endpoint kine) {
    String place = origin.place().isEmpty() ? kine.toString() : origin.place();
    return "the " + origin.program() + " in " + place;
  }

  /** The newest revision that the source has now; 0 if Rowan can't read it. */
  private static long newest(Origin origin, Endpoint kine, String source) {
    try {
      Path place = Path.of(origin.place());
      return switch (origin.program()) {
        case ETCD -> EtcdFolder.isAt(place) ? EtcdFolder.revision(place) : 0;
        case KINE -> kineRevision(place, kine);
      };
    } catch (IOException | LogException | InvalidPathException e) {
      LOG.atInfo()
          .addKeyValue("source", source)
          .addKeyValue("error", e.toString())
          .log("cannot check whether this store's source has newer data");
      return 0;
    }
  }

  /** Reads kine's file, or if it had none, the database that it shares with this store. */
  private static long kineRevision(Path file, Endpoint kine) throws LogException {
    if (!file.toString().isEmpty()) {
      return new Endpoint.Sqlite(file).kineRevision();
    }
    return kine instanceof Endpoint.Server ? kine.kineRevision() : 0;
  }

  /** The files or tables of a store. Those of etcd or kine may be next to them. */
  private static String files(Endpoint store, List<Path> folders) {
    if (!(store instanceof Endpoint.Sqlite(Path file))) {
      return "Rowan's tables (head, instance, log, meta, store, rowan_schema_history, and if it kept a"
          + " history: history, history_state, history_value, moment)";
    }
    String log =
        folders.stream()
            .map(folder -> " and " + folder.toAbsolutePath())
            .collect(Collectors.joining());
    return "%s with its -wal and -shm%s".formatted(file.toAbsolutePath(), log);
  }
}
