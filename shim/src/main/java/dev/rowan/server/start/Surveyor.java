package dev.rowan.server.start;

import static java.util.Objects.requireNonNull;

import com.google.protobuf.ByteString;
import dev.rowan.backup.snapshot.EtcdFolder;
import dev.rowan.backup.snapshot.RestoredEtcd;
import dev.rowan.backup.transfer.EtcdRestore;
import dev.rowan.dialects.Head;
import dev.rowan.dialects.KineSummary;
import dev.rowan.dialects.LogException;
import dev.rowan.dialects.MetaRow;
import dev.rowan.dialects.Outages;
import dev.rowan.dialects.StoreSummary;
import dev.rowan.dialects.endpoint.Endpoint;
import dev.rowan.dialects.sqlite.KineFile;
import dev.rowan.quorum.QuorumConfig;
import dev.rowan.server.config.KineFlags;
import dev.rowan.server.start.Finding.EtcdData;
import dev.rowan.server.start.Finding.Foreign;
import dev.rowan.server.start.Finding.KineData;
import dev.rowan.server.start.Finding.RowanStore;
import dev.rowan.server.start.Finding.Unreadable;
import dev.rowan.store.Store;
import dev.rowan.store.model.FollowRows;
import dev.rowan.store.model.Origin;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.InvalidPathException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Reads a {@link Survey}. It changes nothing and takes no lock. Used by one thread. */
final class Surveyor {
  private static final Logger LOG = LoggerFactory.getLogger(Surveyor.class);

  private static final List<String> BUCKETS = List.of(Origin.BUCKET, FollowRows.BUCKET);

  private final Endpoint endpoint;
  private final Endpoint kine;
  private final boolean replacesKine;

  /** The database that version 0.1 used in place of kine; null if it is the endpoint. */
  private final Endpoint.@Nullable Server formerDatabase;

  private @Nullable LastServed vanished;
  private @Nullable Endpoint unnamed;
  private boolean unnamedIfServed;
  private boolean archiveEmpty;
  private @Nullable LogException moveFailure;

  /**
   * If a URL names no database, kine uses another one than Rowan. In place of kine, the store then
   * belongs in kine's database, because kine's user may have no right to create another.
   */
  Surveyor(Endpoint configured, Endpoint kine, boolean replacesKine) {
    this.kine = kine;
    this.replacesKine = replacesKine;
    if (replacesKine
        && configured instanceof Endpoint.Server own
        && kine instanceof Endpoint.Server
        && !own.equals(kine)) {
      endpoint = kine;
      formerDatabase = own;
    } else {
      endpoint = configured;
      formerDatabase = null;
    }
  }

  /** The database that version 0.1 would have used, if this user may not look into it. */
  @Nullable Endpoint deniedDatabase() {
    return formerDatabase != null && formerDatabase.deniesAccess() ? formerDatabase : null;
  }

  /**
   * Names the store of a server without a name, which is also where imports go by default.
   *
   * @param served whether it matters even if it was served, unless this server has a store
   */
  void lookForStoreIn(Endpoint location, boolean served) {
    unnamed = location;
    unnamedIfServed = served;
  }

  void foundVanished(LastServed record) {
    vanished = record;
  }

  void foundArchiveEmpty() {
    archiveEmpty = true;
  }

  void failedToMove(LogException failure) {
    moveFailure = failure;
  }

  /**
   * Lists what exists.
   *
   * @throws LogException if a database server is unavailable, because that says nothing about its
   *     content
   */
  Survey survey() throws LogException {
    return survey(store(endpoint), displaced());
  }

  /** Repeats a survey while a store is open, with the state in which that store was loaded. */
  Survey survey(Survey before, Endpoint location, Store opened) throws LogException {
    if (location.equals(endpoint)) {
      return survey(loaded(location, opened, before.named()), displaced());
    }
    return survey(store(endpoint), loaded(location, opened, before.displaced()));
  }

  private static @Nullable Finding loaded(
      Endpoint location, Store opened, @Nullable Finding before) {
    Head head = opened.head();
    if (head.isFresh()) {
      return null;
    }
    StoreSummary known = before instanceof RowanStore store ? store.summary() : null;
    var summary =
        new StoreSummary(
            head.position(),
            head.revision(),
            head.compactRevision(),
            head.token(),
            head.clusterId(),
            known == null ? ByteString.EMPTY : known.firstKey(),
            known != null && known.ofMember(),
            List.of());
    return new RowanStore(
        location, summary, opened.origin(), FollowRows.owns(opened.replica().ownership()));
  }

  private Survey survey(@Nullable Finding named, @Nullable Finding displaced) throws LogException {
    RowanStore store =
        (displaced instanceof RowanStore ? displaced : named) instanceof RowanStore found
            ? found
            : null;
    Origin origin = store == null ? null : store.origin();
    boolean empty = named == null && displaced == null;
    List<Finding> neighbours =
        endpoint instanceof Endpoint.Sqlite file
            ? neighbours(file, empty)
            : neighboursOnServer(empty, origin);
    return new Survey(
        endpoint,
        kine,
        named,
        displaced,
        neighbours,
        store == null || origin == null ? null : source(store, origin, neighbours),
        endpoint instanceof Endpoint.Sqlite
            && Files.exists(endpoint.spoolFolder().resolve(QuorumConfig.FOLDER)),
        store == null ? null : NeighbourMark.read(endpoint, store),
        vanished,
        archiveEmpty,
        moveFailure);
  }

  private @Nullable Finding displaced() throws LogException {
    if (endpoint instanceof Endpoint.Sqlite(Path file)) {
      var kineFile = new KineFile(file);
      return kineFile.isLinked() ? null : store(new Endpoint.Sqlite(kineFile.staging()));
    }
    return formerDatabase == null ? null : store(formerDatabase);
  }

  private @Nullable Finding store(Endpoint location) throws LogException {
    StoreSummary summary;
    try {
      summary = location.findStore(BUCKETS);
    } catch (LogException e) {
      return unreadable(location, e);
    }
    if (summary == null) {
      return null;
    }
    Origin origin = null;
    boolean owner = true;
    for (MetaRow row : summary.meta()) {
      ByteString content = requireNonNull(row.blob());
      if (row.bucket().equals(Origin.BUCKET)) {
        origin = Origin.decode(content);
      } else if (row.id().equals(FollowRows.OWNERSHIP)) {
        owner = FollowRows.owns(FollowRows.ownership(content));
      }
    }
    return new RowanStore(location, summary, origin, owner);
  }

  private @Nullable Unreadable unreadable(Endpoint location, LogException cause)
      throws LogException {
    // If a store was found without libpq's variables, those may lead nowhere.
    if (location instanceof Endpoint.Server
        && (isElsewhere(endpoint) || isElsewhere(formerDatabase))) {
      return null;
    }
    if (location instanceof Endpoint.Server && Outages.mayPass(cause)) {
      throw cause;
    }
    return new Unreadable(location, cause);
  }

  private static boolean isElsewhere(@Nullable Endpoint location) {
    return location instanceof Endpoint.Server server && server.isElsewhere();
  }

  private List<Finding> neighbours(Endpoint.Sqlite own, boolean empty) throws LogException {
    List<Finding> found = new ArrayList<>();
    Path etcd = EtcdFolder.inPlaceOf(own.spoolFolder());
    if (etcd != null) {
      found.add(etcd(etcd, own.file()));
    }
    for (Endpoint file : kineFiles(own)) {
      add(found, kine(file));
      if (empty && !file.equals(own) && file instanceof Endpoint.Sqlite(Path path)) {
        // rowan kine may have replaced kine there.
        var kineFile = new KineFile(path);
        addIfStore(found, file);
        if (!kineFile.isLinked()) {
          addIfStore(found, new Endpoint.Sqlite(kineFile.staging()));
        }
      }
    }
    if (unnamed != null
        && store(unnamed) instanceof RowanStore store
        && (!store.wasServed() || (empty && unnamedIfServed))) {
      found.add(store);
    }
    if (empty) {
      addImported(found, own.file());
      addRemains(found, own.file());
    }
    return found;
  }

  /** Finds the store that a plain start has imported from kine's file, in the same directory. */
  private void addImported(List<Finding> found, Path file) throws LogException {
    if (!file.endsWith(Endpoint.DEFAULT_FILE)
        && store(new Endpoint.Sqlite(file.resolveSibling(Endpoint.DEFAULT_FILE)))
            instanceof RowanStore store
        && store.origin() != null
        && store.origin().program() == Origin.Program.KINE
        && found.stream().anyMatch(KineData.class::isInstance)) {
      found.add(store);
    }
  }

  /** Finds what shows that a file without a store has had one. */
  private void addRemains(List<Finding> found, Path file) throws LogException {
    var kineFile = new KineFile(file);
    Path kept = kineFile.kept();
    if (kineFile.isLinked()) {
      String cause =
          ("it is a link to %s, which no longer has a store. A backup may have saved only the"
                  + " link, or a restore may have written both files into one. Delete the link and"
                  + " its -wal, restore again if necessary, and start Rowan")
              .formatted(file);
      var link = new Endpoint.Sqlite(kineFile.staging());
      found.add(new Unreadable(link, new LogException.Corrupt(cause, null)));
    } else if (Files.isRegularFile(file)
        && file.toFile().length() == 0
        && NeighbourMark.namesStore(endpoint)) {
      String cause =
          "the file is empty, although it had a store. Restore a backup, or delete the file";
      found.add(new Unreadable(endpoint, new LogException.Corrupt(cause, null)));
    } else if (kept != null && found.isEmpty()) {
      add(found, kine(new Endpoint.Sqlite(kept)));
    }
  }

  /** The files in which kine may have data: the store's own, and those that its name suggests. */
  private Collection<Endpoint> kineFiles(Endpoint.Sqlite own) {
    Path file = own.file();
    Path sibling =
        file.endsWith(Endpoint.DEFAULT_FILE)
            ? file.resolveSibling(KineFlags.DEFAULT_FILE.getFileName())
            : KineFile.ofStaging(file);
    Map<Path, Endpoint> files = new LinkedHashMap<>();
    for (Endpoint candidate :
        List.of(own, kine, sibling == null ? own : new Endpoint.Sqlite(sibling))) {
      if (candidate instanceof Endpoint.Sqlite(Path path)) {
        files.putIfAbsent(path.toAbsolutePath().normalize(), candidate);
      }
    }
    return files.values();
  }

  /** Each look costs a connection, so a store that has nothing to do with kine gets none. */
  private List<Finding> neighboursOnServer(boolean empty, @Nullable Origin origin)
      throws LogException {
    List<Finding> found = new ArrayList<>();
    if (empty || replacesKine || (origin != null && origin.place().isEmpty())) {
      Finding table = kine(kine);
      // Rowan's user may have no access to a database that only kine would use.
      if (!(table instanceof Unreadable) || kine.equals(endpoint)) {
        add(found, table);
      }
    }
    if (empty && !kine.equals(endpoint)) {
      addIfStore(found, kine);
      add(found, kine(endpoint));
    }
    return found;
  }

  private void addIfStore(List<Finding> found, Endpoint location) throws LogException {
    if (store(location) instanceof RowanStore store) {
      found.add(store);
    }
  }

  private static void add(List<Finding> found, @Nullable Finding finding) {
    if (finding != null) {
      found.add(finding);
    }
  }

  private @Nullable Finding kine(Endpoint location) throws LogException {
    try {
      KineSummary table = location.findKine();
      return table == null ? null : new KineData(location, table.revision(), table.newestPut());
    } catch (LogException e) {
      return unreadable(location, e);
    }
  }

  private static EtcdData etcd(Path directory, @Nullable Path store) {
    RestoredEtcd restored = RestoredEtcd.at(directory);
    boolean again = restored != null && store != null && EtcdRestore.isRepeated(restored, store);
    try {
      EtcdFolder.Revisions revisions = EtcdFolder.revisions(directory);
      return new EtcdData(directory, revisions.newest(), revisions.newestPut(), restored, again);
    } catch (IOException e) {
      LOG.debug("etcd's data cannot be read", e);
      return new EtcdData(directory, Foreign.UNKNOWN, Foreign.UNKNOWN, restored, again);
    }
  }

  /** Finds the data that a store was imported from. It may have been deleted, or be unreadable. */
  private @Nullable Finding source(RowanStore store, Origin origin, List<Finding> neighbours)
      throws LogException {
    Finding source;
    try {
      source =
          switch (origin.program()) {
            case ETCD -> etcdSource(Path.of(origin.place()), neighbours);
            case KINE -> kineSource(Path.of(origin.place()), neighbours);
          };
    } catch (InvalidPathException e) {
      // The path may come from a machine with another locale.
      source = null;
    }
    // A store with the same cluster id is this one, or the original of this backup.
    boolean own =
        source instanceof RowanStore other
            && other.summary().clusterId() == store.summary().clusterId();
    return own || source instanceof Unreadable ? null : source;
  }

  private static @Nullable Finding etcdSource(Path directory, List<Finding> neighbours) {
    for (Finding neighbour : neighbours) {
      if (neighbour instanceof EtcdData etcd && isSame(etcd.directory(), directory)) {
        return etcd;
      }
    }
    return EtcdFolder.isAt(directory) ? etcd(directory, null) : null;
  }

  /**
   * @param file empty if kine used a database server
   */
  private @Nullable Finding kineSource(Path file, List<Finding> neighbours) throws LogException {
    boolean onServer = file.toString().isEmpty();
    for (Finding neighbour : neighbours) {
      if (neighbour instanceof KineData table) {
        // In place of kine, the volume may be mounted under another path than at the import.
        boolean configured =
            table.location().equals(kine)
                && (onServer ? kine instanceof Endpoint.Server : replacesKine);
        if (configured
            || (table.location() instanceof Endpoint.Sqlite(Path path) && isSame(path, file))) {
          return table;
        }
      }
    }
    if (onServer) {
      return null;
    }
    Finding table = kine(new Endpoint.Sqlite(file));
    return table != null ? table : store(new Endpoint.Sqlite(file));
  }

  private static boolean isSame(Path one, Path other) {
    try {
      return Files.isSameFile(one, other);
    } catch (IOException e) {
      return false;
    }
  }
}
