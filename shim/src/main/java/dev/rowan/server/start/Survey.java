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
 * Everything that exists at a start and could hold the store.
 *
 * @param endpoint where the flags locate the store
 * @param kineEndpoint where kine would keep its data with the same flags
 * @param named the store at the endpoint, or the failure to read it; null if there is none
 * @param displaced the same for the location that earlier versions used in place of kine: the
 *     staging file, or the database {@code rowan}
 * @param neighbours other data near the store, in the order in which messages list it
 * @param source the data that the store was imported from, as it is now, or another store that has
 *     replaced it; null if it is gone
 * @param memberDirectory whether a quorum member's log is next to the store
 * @param lastNeighbours the {@link NeighbourMark} of the last start; null if there is none
 * @param vanished the record of a store that disappeared from the endpoint while it was served
 * @param archiveEmpty whether this start has found that the archive has no backup
 * @param moveFailure why this start could not move the store into kine's file; null before an
 *     attempt
 */
record Survey(
    Endpoint endpoint,
    Endpoint kineEndpoint,
    @Nullable Finding named,
    @Nullable Finding displaced,
    List<Finding> neighbours,
    @Nullable Finding source,
    boolean memberDirectory,
    @Nullable Map<String, Long> lastNeighbours,
    @Nullable LastServed vanished,
    boolean archiveEmpty,
    @Nullable LogException moveFailure) {
  Survey {
    neighbours = List.copyOf(neighbours);
  }

  /** kine's table in a database; null if there is none. */
  @Nullable KineData kineAt(Endpoint location) {
    for (Finding neighbour : neighbours) {
      if (neighbour instanceof KineData kine && kine.location().equals(location)) {
        return kine;
      }
    }
    return null;
  }

  /** kine's table inside the file that the endpoint names; null if there is none. */
  @Nullable KineData kineInFile() {
    return endpoint instanceof Endpoint.Sqlite ? kineAt(endpoint) : null;
  }

  /** Rowan's stores among the neighbours. */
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

  /** The data that clients of etcd or kine have written to other files of the store's directory. */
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
   * The data that a {@link NeighbourMark} records: the adjacent data, and NAME.etcd once an etcd
   * server has run on it.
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
   * The watched data that was written since the store was last served. Without a mark, only the
   * store's origin can show that: a member of a quorum has a copy of the same etcd cluster.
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
    Long before = lastNeighbours.get(NeighbourMark.name(data));
    // A compaction may remove the newest put, but only a restore lowers the revision.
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
          case KineData kine -> kine.location().spoolFolder();
        };
    return !data.equals(kineInFile())
        && directory.normalize().equals(endpoint.spoolFolder().normalize());
  }
}
