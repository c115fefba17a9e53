package dev.rowan.server.start;

import dev.rowan.dialects.LogException;
import dev.rowan.dialects.endpoint.Endpoint;
import dev.rowan.features.backup.snapshot.RestoredEtcd;
import dev.rowan.server.start.Finding.Foreign;
import dev.rowan.server.start.Finding.RowanStore;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The next step of startup. After a step that loads or moves a store, a new plan is computed. This
 * repeats until a store is opened or startup is refused.
 */
sealed interface StartPlan {
  /** Opens a store, and serves it. */
  sealed interface Open extends StartPlan {
    Endpoint store();

    /** Returns the reason why this store was chosen, for the log message. */
    String reason();
  }

  /**
   * Serves existing data.
   *
   * @param unused etcd or kine data that won't be served, although it may contain writes that the
   *     store lacks
   */
  record Serve(Endpoint store, String reason, List<Foreign> unused) implements Open {}

  record StartEmpty(Endpoint store, String reason) implements Open {}

  /** Bulk loads data into an empty store. */
  sealed interface Fill extends StartPlan {
    Endpoint target();
  }

  record ImportKine(Endpoint kine, Endpoint target) implements Fill {}

  record ImportEtcd(RestoredEtcd restored, Endpoint target) implements Fill {}

  /** Restores the latest state in the archive, unless the archive is empty. */
  record RestoreArchive(Endpoint target) implements Fill {}

  /** Creates the initial copy of the source given by {@code --follow}. */
  record CopySource(Endpoint target) implements Fill {}

  /**
   * Replaces kine's SQLite file with the staging file, into which kine's data was imported.
   *
   * @param store the store in the staging file, or null to start with an empty store
   */
  record ReplaceKineFile(@Nullable RowanStore store) implements StartPlan {}

  /** Finds out whether the archive contains a store, waiting for the bucket if necessary. */
  record InspectArchive() implements StartPlan {}

  /** Exits with an error message built by {@link StartRefusals}. */
  sealed interface Refuse extends StartPlan {}

  /** The store is empty, but other data exists. */
  record DataElsewhere(List<Finding> data) implements Refuse {}

  /**
   * The store is missing, although this host's record shows that it was served from this location.
   *
   * @param data other data that was found, which may be a backup or the source from which the store
   *     was once imported
   */
  record Vanished(LastServed record, List<Finding> data) implements Refuse {}

  /** The store is missing, although its archive shows that it existed. */
  record Archived() implements Refuse {}

  /** Two locations could contain the current data. */
  record TwoCandidates(RowanStore store, Finding other, Doubt doubt) implements Refuse {}

  /** The store mirrors another store, but the server was started without {@code --follow}. */
  record NotOwner(RowanStore store) implements Refuse {}

  /**
   * The store was restored for a quorum member, but the server was started without the member's
   * flags.
   */
  record NotMember(RowanStore store) implements Refuse {}

  /**
   * A running quorum refused this server as a member at an earlier startup. The server has no data
   * and was now started without the quorum flags, so it would create a second store.
   */
  record RefusedMember() implements Refuse {}

  /** A location that could contain the store cannot be read or replaced. */
  record Inaccessible(Endpoint location, LogException cause) implements Refuse {}

  /** The reason why a store might not contain the current data. */
  enum Doubt {
    /** Clients have written to the original etcd or kine data since it was imported. */
    SOURCE_NEWER,
    /**
     * The original etcd or kine data was rolled back after the import, for example by a restore.
     */
    SOURCE_OLDER,
    /** {@code rowan kine} has replaced the original kine data with a different store. */
    SOURCE_REPLACED,
    /** etcdutl has restored a snapshot into the store's directory. */
    RESTORED,
    /** There is no known relationship between the store and the other data. */
    UNRELATED
  }
}
