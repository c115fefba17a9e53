package dev.rowan.server.start;

import dev.rowan.dialects.Head;
import dev.rowan.dialects.KineSummary;
import dev.rowan.dialects.LogException;
import dev.rowan.dialects.StoreSummary;
import dev.rowan.dialects.endpoint.Endpoint;
import dev.rowan.features.backup.snapshot.RestoredEtcd;
import dev.rowan.store.model.Origin;
import java.nio.file.Path;
import org.jspecify.annotations.Nullable;

/** Data that a {@link Survey} found in one location. */
sealed interface Finding {
  /**
   * A Rowan store that has been written to.
   *
   * @param origin the source of the import, or null unless the store was imported from etcd's
   *     directory or kine's table
   * @param owner whether the store accepts writes itself. False if it is a mirror, or is frozen so
   *     that neither it nor its source accepts writes
   */
  record RowanStore(Endpoint location, StoreSummary summary, @Nullable Origin origin, boolean owner)
      implements Finding {
    /**
     * Returns whether a server has run on this store. The result is false after a restore or an
     * import, until the first startup.
     */
    boolean wasServed() {
      return summary.position() > Head.BULK_LOADED_POSITION;
    }

    /**
     * Returns whether both stores are copies of the same state. Each commit has a random token, so
     * equal tokens imply equal state.
     */
    boolean isCopyOf(RowanStore other) {
      return summary.position() == other.summary.position()
          && summary.token() == other.summary.token();
    }

    /**
     * Returns whether this store was imported from the given kine table, and no client has written
     * to that table since.
     */
    boolean replaces(KineData kine) {
      return origin == null
          ? descendsFrom(kine)
          : origin.program() == Origin.Program.KINE
              && kine.newestPut() <= origin.revision()
              && origin.revision() <= kine.revision();
    }

    /**
     * Returns whether this store appears to have been imported from the given kine table. This
     * heuristic is for stores with no recorded origin, such as backups and stores from version 0.1.
     * An imported store has kine's health key as its first key, and was compacted at kine's
     * revision.
     */
    boolean descendsFrom(KineData kine) {
      return summary.firstKey().toStringUtf8().equals(KineSummary.HEALTH_KEY)
          && kine.newestPut() <= summary.compactRevision();
    }
  }

  /** The data of an etcd or kine installation that Rowan replaces. */
  sealed interface Foreign extends Finding {
    /** Indicates that a revision could not be read. */
    long UNKNOWN = -1;

    long revision();

    /** Returns the revision of the latest put by a client, or 0 if there is none. */
    long newestPut();

    default boolean hasClientData() {
      return newestPut() != 0;
    }
  }

  /** A kine table. The revision is 0 if the table is empty. */
  record KineData(Endpoint location, long revision, long newestPut) implements Foreign {}

  /**
   * An etcd data directory.
   *
   * @param restored details of the restore, or null unless etcdutl restored the directory and no
   *     etcd server has run on it since
   * @param restoredAgain whether the directory replaces an earlier restored directory that Rowan
   *     has imported
   */
  record EtcdData(
      Path directory,
      long revision,
      long newestPut,
      @Nullable RestoredEtcd restored,
      boolean restoredAgain)
      implements Foreign {}

  /** A database that exists, but whose content is unknown. */
  record Unreadable(Endpoint location, LogException cause) implements Finding {}
}
