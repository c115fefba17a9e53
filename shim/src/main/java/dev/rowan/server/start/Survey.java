package dev.rowan.server.start;

import dev.rowan.dialects.LogException;
import dev.rowan.dialects.endpoint.Endpoint;
import dev.rowan.server.start.Finding.EtcdData;
import dev.rowan.server.start.Finding.Foreign;
import dev.rowan.server.start.Finding.KineData;
import dev.rowan.server.start.Finding.RowanStore;
import dev.rowan.store.model.Origin;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * The data found at startup in every location that could contain the store: Rowan stores, etcd data
 * directories and kine tables.
 *
 * @param endpoint the location of the store according to the flags
 * @param kineEndpoint the location where kine would keep its data with the same flags
 * @param named the store at the endpoint, or the failure to read it; null if there is no store
 * @param displaced like {@code named}, but for the location that earlier versions used when they
 *     replaced kine: the staging file, or the database {@code rowan}
 * @param neighbours the etcd data, kine tables and other Rowan stores that were found besides this
 *     store, in the order in which messages list them
 * @param source the current state of the data that the store was imported from, or another store
 *     that has replaced that data; null if the data no longer exists
 * @param memberDirectory whether a quorum member's log is next to the store
 * @param refusedMember whether the store's directory records that a running quorum refused this
 *     server as a member
 * @param lastNeighbours the {@link ForeignDataMarker} from the previous startup; null if there is
 *     none
 * @param lastServed this host's record of a store that it has served from the endpoint
 * @param archive what this startup has found out about the archive
 * @param moveFailure the reason why the store could not be moved into kine's file during this
 *     startup; null if no move has been attempted
 */
record Survey(
    Endpoint endpoint,
    Endpoint kineEndpoint,
    @Nullable Finding named,
    @Nullable Finding displaced,
    List<Finding> neighbours,
    @Nullable Finding source,
    boolean memberDirectory,
    boolean refusedMember,
    @Nullable Map<String, Long> lastNeighbours,
    @Nullable LastServed lastServed,
    ArchiveContent archive,
    @Nullable LogException moveFailure) {
  enum ArchiveContent {
    UNKNOWN,
    EMPTY,
    STORE
  }

  Survey {
    neighbours = List.copyOf(neighbours);
  }

  /** Returns kine's table in the given database, or null if there is none. */
  @Nullable KineData kineAt(Endpoint location) {
    for (Finding neighbour : neighbours) {
      if (neighbour instanceof KineData kine && kine.location().equals(location)) {
        return kine;
      }
    }
    return null;
  }

  /** Returns kine's table in the file that the endpoint names, or null if there is none. */
  @Nullable KineData kineInFile() {
    return endpoint instanceof Endpoint.Sqlite ? kineAt(endpoint) : null;
  }

  /** Returns the other Rowan stores that were found. */
  List<RowanStore> otherStores() {
    return neighbours.stream()
        .filter(RowanStore.class::isInstance)
        .map(RowanStore.class::cast)
        .toList();
  }

  @Nullable EtcdData etcd() {
    for (Finding neighbour : neighbours) {
      if (neighbour instanceof EtcdData etcd) {
        return etcd;
      }
    }
    return null;
  }

  /**
   * Returns the etcd and kine data in the store's directory that contains client writes. The
   * store's own file is excluded.
   */
  List<Foreign> adjacent() {
    List<Foreign> adjacent = new ArrayList<>();
    for (Finding neighbour : neighbours) {
      if (neighbour instanceof Foreign data && data.hasClientData() && isAdjacent(data)) {
        adjacent.add(data);
      }
    }
    return adjacent;
  }

  /**
   * Returns the data that a {@link ForeignDataMarker} tracks: the {@link #adjacent} data, plus the
   * directory NAME.etcd if an etcd server has run on it.
   */
  List<Foreign> watched() {
    List<Foreign> watched = adjacent();
    EtcdData etcd = etcd();
    if (etcd != null && etcd.hasClientData() && etcd.restored() == null && !isAdjacent(etcd)) {
      watched.add(etcd);
    }
    return watched;
  }

  /**
   * Returns the etcd or kine data that was written after the store was last served. If there is no
   * {@link ForeignDataMarker}, an etcd directory is compared with the store's recorded origin
   * instead. That comparison works on every quorum member, because all their etcd directories are
   * replicas of the imported cluster.
   */
  List<Foreign> writtenSince(@Nullable Origin origin) {
    return watched().stream().filter(data -> isWritten(data, origin)).toList();
  }

  private boolean isWritten(Foreign data, @Nullable Origin origin) {
    if (lastNeighbours == null) {
      return data instanceof EtcdData
          && origin != null
          && origin.program() == Origin.Program.ETCD
          && data.newestPut() > origin.revision();
    }
    Long before = lastNeighbours.get(ForeignDataMarker.name(data));
    // A restore is detected by a lower current revision. The revision of the latest put is
    // unsuitable, because a compaction can remove that put.
    return before == null
        || (before != Foreign.UNKNOWN
            && data.revision() != Foreign.UNKNOWN
            && (data.newestPut() > before || data.revision() < before));
  }

  boolean isAdjacent(Foreign data) {
    if (!(endpoint instanceof Endpoint.Sqlite)) {
      return false;
    }
    Path directory =
        switch (data) {
          case EtcdData etcd -> etcd.directory();
          case KineData kine -> kine.location().spoolDirectory();
        };
    return !data.equals(kineInFile())
        && directory.normalize().equals(endpoint.spoolDirectory().normalize());
  }
}
