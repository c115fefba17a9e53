package dev.rowan.server.start;

import static java.util.Objects.requireNonNull;

import com.google.protobuf.ByteString;
import dev.rowan.dialects.Head;
import dev.rowan.dialects.KineSummary;
import dev.rowan.dialects.LogException;
import dev.rowan.dialects.MetaRow;
import dev.rowan.dialects.Outages;
import dev.rowan.dialects.StoreSummary;
import dev.rowan.dialects.endpoint.Endpoint;
import dev.rowan.dialects.sqlite.KineFile;
import dev.rowan.features.backup.snapshot.EtcdDataDirectory;
import dev.rowan.features.backup.snapshot.RestoredEtcd;
import dev.rowan.features.backup.transfer.EtcdRestore;
import dev.rowan.features.quorum.QuorumConfig;
import dev.rowan.features.quorum.RefusalRecord;
import dev.rowan.server.config.KineFlags;
import dev.rowan.server.start.Finding.EtcdData;
import dev.rowan.server.start.Finding.Foreign;
import dev.rowan.server.start.Finding.KineData;
import dev.rowan.server.start.Finding.RowanStore;
import dev.rowan.server.start.Finding.Unreadable;
import dev.rowan.store.Store;
import dev.rowan.store.model.MirrorRows;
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

/**
 * Inspects the existing data and builds a {@link Survey}. It changes nothing and takes no lock.
 * Used by a single thread.
 */
final class Surveyor {
  private static final Logger LOG = LoggerFactory.getLogger(Surveyor.class);

  private static final List<String> BUCKETS = List.of(Origin.BUCKET, MirrorRows.BUCKET);

  private final Endpoint endpoint;
  private final Endpoint kine;
  private final boolean replacesKine;

  /**
   * The database in which version 0.1 put the store when replacing kine. Null if it is the same as
   * the endpoint.
   */
  private final Endpoint.@Nullable Server formerDatabase;

  private @Nullable LastServed lastServed;
  private @Nullable Endpoint defaultLocation;
  private boolean includeServedDefault;
  private Survey.ArchiveContent archive = Survey.ArchiveContent.UNKNOWN;
  private @Nullable LogException moveFailure;

  /**
   * Creates a surveyor. If a URL names no database, kine and Rowan default to different databases.
   * When Rowan replaces kine, the store belongs in kine's database, because kine's user may not
   * have permission to create another database.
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

  /**
   * Returns the database in which version 0.1 would have put the store, if access to that database
   * is denied. Otherwise returns null.
   */
  @Nullable Endpoint deniedDatabase() {
    return formerDatabase != null && formerDatabase.deniesAccess() ? formerDatabase : null;
  }

  /**
   * Also looks for a store in a default location: either that of a server without --name, which is
   * also the default target of an import, or that of this server's name.
   *
   * @param served whether to report a store in that location even if it has been served before.
   *     Applies only if this server has no store of its own
   */
  void lookForStoreIn(Endpoint location, boolean served) {
    defaultLocation = location;
    includeServedDefault = served;
  }

  void recordLastServed(LastServed record) {
    lastServed = record;
  }

  void recordArchive(Survey.ArchiveContent content) {
    archive = content;
  }

  void recordMoveFailure(LogException failure) {
    moveFailure = failure;
  }

  /**
   * Inspects every location that could contain the store.
   *
   * @throws LogException if a database server is unavailable, because its content is then unknown
   */
  Survey survey() throws LogException {
    return survey(store(endpoint), displaced());
  }

  /**
   * Inspects the existing data again after a store has been opened. The opened store's in-memory
   * state is used, so its database isn't read again.
   */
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
            known != null && known.memberFile(),
            List.of());
    return new RowanStore(location, summary, opened.origin(), MirrorRows.owns(opened.ownership()));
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
        isNextToStore(QuorumConfig.DIRECTORY),
        isNextToStore(RefusalRecord.NAME),
        store == null ? null : ForeignDataMarker.read(endpoint, store),
        lastServed,
        archive,
        moveFailure);
  }

  private boolean isNextToStore(String name) {
    return endpoint instanceof Endpoint.Sqlite
        && Files.exists(endpoint.spoolDirectory().resolve(name));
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
      } else if (row.id().equals(MirrorRows.OWNERSHIP)) {
        owner = MirrorRows.owns(MirrorRows.ownership(content));
      }
    }
    return new RowanStore(location, summary, origin, owner);
  }

  private @Nullable Unreadable unreadable(Endpoint location, LogException cause)
      throws LogException {
    // Ignore the error if the store is in the database that the URL names when libpq's environment
    // variables are ignored. Those variables may point to a different, unreachable database.
    if (location instanceof Endpoint.Server
        && (isElsewhere(endpoint) || isElsewhere(formerDatabase))) {
      return null;
    }
    if (location instanceof Endpoint.Server && Outages.isTransient(cause)) {
      throw cause;
    }
    return new Unreadable(location, cause);
  }

  private static boolean isElsewhere(@Nullable Endpoint location) {
    return location instanceof Endpoint.Server server && server.isInAlternativeLocation();
  }

  private List<Finding> neighbours(Endpoint.Sqlite own, boolean empty) throws LogException {
    List<Finding> found = new ArrayList<>();
    Path etcd = EtcdDataDirectory.replacedBy(own.spoolDirectory());
    if (etcd != null) {
      found.add(etcd(etcd, own.file()));
    }
    for (Endpoint file : kineFiles(own)) {
      add(found, kine(file));
      if (empty && !file.equals(own) && file instanceof Endpoint.Sqlite(Path path)) {
        // The rowan kine command may have replaced kine's data in this file with a store.
        var kineFile = new KineFile(path);
        addIfStore(found, file);
        if (!kineFile.isLinked()) {
          addIfStore(found, new Endpoint.Sqlite(kineFile.staging()));
        }
      }
    }
    if (defaultLocation != null
        && store(defaultLocation) instanceof RowanStore store
        && (!store.wasServed() || (empty && includeServedDefault))) {
      found.add(store);
    }
    if (empty) {
      addImported(found, own.file());
      addTracesOfFormerStore(found, own.file());
    }
    return found;
  }

  /**
   * Looks in the same directory for a store that was imported from kine under the default file
   * name. An import uses that name if it prepares the store for a regular server rather than for
   * {@code rowan kine}.
   */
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

  /** Looks for evidence that the file used to contain a store. */
  private void addTracesOfFormerStore(List<Finding> found, Path file) throws LogException {
    var kineFile = new KineFile(file);
    Path kept = kineFile.preservedFile();
    boolean truncated = Files.isRegularFile(file) && file.toFile().length() == 0;
    // kine creates its table in a truncated file, whereas a restored kine backup has client data.
    boolean reinitialized =
        found.stream()
            .anyMatch(data ->
                data instanceof KineData table
                    && table.location().equals(endpoint)
                    && !table.hasClientData());
    if (kineFile.isLinked()) {
      String cause =
          ("it is a link to %s, which no longer has a store. A backup may have saved only "
                  + "the link, or a restore may have written both files into one. Delete the link "
                  + "and its -wal, restore again if necessary, and start Rowan")
              .formatted(file);
      var link = new Endpoint.Sqlite(kineFile.staging());
      found.add(new Unreadable(link, new LogException.Corrupt(cause, null)));
    } else if ((truncated || reinitialized) && ForeignDataMarker.namesStore(endpoint)) {
      String cause =
          "the file %s, although it once contained a store. Restore a backup, or delete the file"
              .formatted(truncated ? "is empty" : "has only an unused kine table");
      found.add(new Unreadable(endpoint, new LogException.Corrupt(cause, null)));
    } else if (kept != null && found.isEmpty()) {
      add(found, kine(new Endpoint.Sqlite(kept)));
    }
  }

  /**
   * Returns the files that may contain kine's data: the store's own file, kine's configured file,
   * and a sibling file whose name is derived from the store's.
   */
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

  /**
   * Finds other data on the database server. Each check costs a connection, so the checks are
   * skipped for a store that is unrelated to kine.
   */
  private List<Finding> neighboursOnServer(boolean empty, @Nullable Origin origin)
      throws LogException {
    List<Finding> found = new ArrayList<>();
    if (empty || replacesKine || (origin != null && origin.location().isEmpty())) {
      Finding table = kine(kine);
      // Ignore an unreadable database that only kine would use, because Rowan's database user may
      // have no access to it.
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
      EtcdDataDirectory.Revisions revisions = EtcdDataDirectory.revisions(directory);
      return new EtcdData(directory, revisions.newest(), revisions.newestPut(), restored, again);
    } catch (IOException e) {
      LOG.debug("etcd's data cannot be read", e);
      return new EtcdData(directory, Foreign.UNKNOWN, Foreign.UNKNOWN, restored, again);
    }
  }

  /**
   * Finds the data that a store was imported from. Returns null if that data has been deleted or is
   * unreadable.
   */
  private @Nullable Finding source(RowanStore store, Origin origin, List<Finding> neighbours)
      throws LogException {
    Finding source;
    try {
      source =
          switch (origin.program()) {
            case ETCD -> etcdSource(Path.of(origin.location()), neighbours);
            case KINE -> kineSource(Path.of(origin.location()), neighbours);
          };
    } catch (InvalidPathException e) {
      // The recorded path may be invalid here if it was written on a host with a different locale.
      source = null;
    }
    // A store with the same cluster id is either this store, or the original from which this backup
    // was taken.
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
    return EtcdDataDirectory.isAt(directory) ? etcd(directory, null) : null;
  }

  /**
   * Finds the kine table that a store was imported from, or the store that has replaced that table.
   *
   * @param file kine's file, or an empty path if kine used a database server
   */
  private @Nullable Finding kineSource(Path file, List<Finding> neighbours) throws LogException {
    boolean onServer = file.toString().isEmpty();
    for (Finding neighbour : neighbours) {
      if (neighbour instanceof KineData table) {
        // When Rowan replaces kine, the volume may be mounted under a different path than it was
        // during the import.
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
