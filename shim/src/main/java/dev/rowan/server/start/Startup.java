package dev.rowan.server.start;

import static java.util.Objects.requireNonNull;

import dev.rowan.api.http.StartPages;
import dev.rowan.api.http.StartPages.Stage;
import dev.rowan.base.etcd.StartException;
import dev.rowan.base.memory.MemoryPool;
import dev.rowan.dialects.Head;
import dev.rowan.dialects.LogException;
import dev.rowan.dialects.Outages;
import dev.rowan.dialects.StoreSummary;
import dev.rowan.dialects.endpoint.Endpoint;
import dev.rowan.dialects.sqlite.KineFile;
import dev.rowan.dialects.sqlite.KineGuard;
import dev.rowan.features.backup.continuous.EmptyStoreRestore;
import dev.rowan.features.backup.snapshot.RestoredEtcd;
import dev.rowan.features.backup.transfer.EtcdRestore;
import dev.rowan.features.backup.transfer.KineImport;
import dev.rowan.features.backup.transfer.KineImport.ImportResult;
import dev.rowan.features.quorum.Bootstrap;
import dev.rowan.features.quorum.QuorumConfig;
import dev.rowan.server.config.Flag;
import dev.rowan.server.config.ServerConfig;
import dev.rowan.server.start.Finding.EtcdData;
import dev.rowan.server.start.Finding.Foreign;
import dev.rowan.server.start.Finding.RowanStore;
import dev.rowan.server.start.Finding.Unreadable;
import dev.rowan.server.start.StartPlan.CopySource;
import dev.rowan.server.start.StartPlan.Fill;
import dev.rowan.server.start.StartPlan.ImportEtcd;
import dev.rowan.server.start.StartPlan.ImportKine;
import dev.rowan.server.start.StartPlan.InspectArchive;
import dev.rowan.server.start.StartPlan.Open;
import dev.rowan.server.start.StartPlan.Refuse;
import dev.rowan.server.start.StartPlan.ReplaceKineFile;
import dev.rowan.server.start.StartPlan.RestoreArchive;
import dev.rowan.server.start.StartPlan.Serve;
import dev.rowan.server.start.StartPlan.StartEmpty;
import dev.rowan.server.start.Survey.ArchiveContent;
import dev.rowan.store.LostWrites;
import dev.rowan.store.Store;
import dev.rowan.store.host.Clock;
import dev.rowan.store.model.Origin;
import dev.rowan.store.request.Command;
import dev.rowan.support.Throttle;
import dev.rowan.telemetry.logging.OutageLog;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Executes the {@link StartPlan} of a server, in every mode. Used by the thread that starts the
 * server.
 *
 * <p>The {@link Surveyor} inspects the existing data without taking a lock, so another process may
 * change that data afterwards. Each step therefore checks again: a bulk load commits only into an
 * empty store, and the plan is recomputed under the lock both when kine's file is replaced and when
 * a store is opened.
 *
 * <p>Startup waits indefinitely for an unavailable database server, because a supervisor would only
 * restart the process, with growing delays. Errors that an operator must fix, such as a wrong
 * password, make startup fail.
 */
public final class Startup {
  private static final Logger LOG = LoggerFactory.getLogger(Startup.class);

  /** The delay between two attempts to reach a database server, an archive or a source. */
  private static final Duration RETRY_AFTER = Duration.ofSeconds(1);

  /**
   * The maximum number of steps. Startup normally needs at most four; any further steps are retries
   * caused by other processes.
   */
  private static final int STEPS_MAX = 12;

  private final ServerConfig config;
  private final @Nullable QuorumConfig member;
  private final StartPages pages;
  private final CompletableFuture<Void> stopRequested;
  private final StartFlags flags;
  private final Surveyor surveyor;
  private final MemoryPool memory;
  private final Throttle archiveWarning = new Throttle(Duration.ofSeconds(10));

  /** The local record of the last served store, or null if this host has none. */
  private @Nullable LastServed lastServed;

  /**
   * A description of how the store was loaded during this startup, or null if no data was loaded.
   */
  private @Nullable String loadReason;

  /** The steps that differ between the modes of a server. */
  public interface Opener {
    /**
     * Locks and loads a store, creating it if it is missing. The returned store is not started yet.
     */
    Store open(Endpoint store) throws LogException, StartException;
  }

  /** Creates a mirror's initial copy of its source. */
  public interface Copier {
    /** Attempts the copy, and returns false if the source doesn't respond. */
    boolean attempt(Endpoint target) throws LogException, StartException;
  }

  /**
   * Prepares the startup of a server.
   *
   * @param member null unless the server is a member of a quorum
   * @param pages the status pages that show what startup is waiting for
   */
  public Startup(
      ServerConfig config,
      @Nullable QuorumConfig member,
      MemoryPool memory,
      StartPages pages,
      CompletableFuture<Void> stopRequested) {
    this.memory = memory;
    this.config = config;
    this.member = member;
    this.pages = pages;
    this.stopRequested = stopRequested;
    flags = StartFlags.of(config, member);
    surveyor = new Surveyor(config.endpoint(), config.kine().endpoint(), flags.replacesKine());
    if (!config.name().equals("default")) {
      // The default directory depends on --name, so changing either flag can leave a store behind.
      if (FormerStores.isInDefaultDirectory(config, config.name())) {
        surveyor.lookForStoreIn(sibling(config, "default"), member == null);
      } else if (FormerStores.isInDefaultDirectory(config, "default")) {
        surveyor.lookForStoreIn(sibling(config, config.name()), true);
      }
    }
    lastServed = LastServed.read(recordFile(config));
    if (lastServed != null && lastServed.describes(config.endpoint(), recordFile(config))) {
      surveyor.recordLastServed(lastServed);
    }
  }

  /** Returns the store that a server with the given name would have, next to the data directory. */
  private static Endpoint sibling(ServerConfig config, String name) {
    return Endpoint.parse("", config.endpoint().spoolDirectory().resolveSibling(name + ".rowan"));
  }

  /** Returns the path of the server's {@link LastServed} record. */
  public static Path recordFile(ServerConfig config) {
    return LastServed.file(config.endpoint(), config.stateDir());
  }

  /**
   * Returns the number of members in a directory restored by etcdutl, or 0 if no such directory
   * will be imported at startup.
   */
  public static int restoredMembers(ServerConfig config) throws StartException {
    try {
      Survey survey = new Surveyor(config.endpoint(), config.kine().endpoint(), false).survey();
      RestoredEtcd restored = Planner.pendingRestore(survey, config.isOn(Flag.BEGIN_EMPTY));
      return restored == null ? 0 : restored.members().size();
    } catch (LogException e) {
      throw new StartException(StartRefusals.explain(e, config.endpoint()), e);
    }
  }

  /**
   * Returns the store to serve, which is not started yet.
   *
   * @param copier null without {@code --follow}
   */
  public Store run(Opener opener, @Nullable Copier copier) throws StartException {
    boolean remote = config.endpoint() instanceof Endpoint.Server;
    OutageLog outage = new OutageLog("start", Clock.SYSTEM::nanoTime);
    while (true) {
      if (remote) {
        pages.reached(Stage.DATABASE);
      }
      try {
        Store store = attempt(opener, copier);
        outage.succeeded();
        return store;
      } catch (LogException e) {
        if (!remote || stopRequested.isDone() || !Outages.isTransient(e)) {
          throw new StartException(StartRefusals.explain(e, config.endpoint()), e);
        }
        outage.failed(e);
      }
      pause("database");
    }
  }

  private Store attempt(Opener opener, @Nullable Copier copier)
      throws LogException, StartException {
    if (flags.replacesKine() && config.endpoint() instanceof Endpoint.Sqlite) {
      kineFile().recover();
    }
    for (int step = 0; step < STEPS_MAX; step++) {
      Survey survey = surveyor.survey();
      if (lastServed != null && survey.named() == null && survey.displaced() == null) {
        // Whatever replaces the store must not reuse its revisions.
        lastServed = lastServed.asVanished();
      }
      switch (Planner.plan(survey, flags)) {
        case InspectArchive _ -> {
          while (!inspectArchive()) {
            pause("archive");
          }
        }
        case Refuse refusal -> throw refuse(survey, refusal);
        case Fill fill -> fill(survey, fill, copier);
        case ReplaceKineFile replace -> replaceKineFile(replace);
        case Open open -> {
          Store store = open(survey, open, opener);
          if (store != null) {
            return store;
          }
        }
      }
    }
    throw new StartException(
        ("the data at %s keeps changing during startup: stop the other processes that use " + "it")
            .formatted(config.endpoint()));
  }

  /** Records whether the archive contains a store. Returns false if the bucket can't be read. */
  private boolean inspectArchive() {
    pages.reached(Stage.ARCHIVE);
    try {
      boolean used = EmptyStoreRestore.hasHeldStore(requireNonNull(config.backup()).archive());
      surveyor.recordArchive(used ? ArchiveContent.STORE : ArchiveContent.EMPTY);
      return true;
    } catch (IOException e) {
      if (archiveWarning.tryAcquire()) {
        LOG.atError()
            .addKeyValue("error", e.getMessage())
            .log(
                "there is no store, and the archive that may contain it cannot be read; delaying"
                    + " startup. To start with an empty store, add --begin-empty");
      }
      return false;
    }
  }

  /** Implements {@link Bootstrap.NewQuorumCheck} for a member without data. */
  public boolean mayCreateQuorum() throws StartException {
    try {
      Survey survey = surveyor.survey();
      return switch (Planner.obstacleToNewStore(survey, flags)) {
        case null -> true;
        case Refuse refusal -> throw refuse(survey, refusal);
        default -> inspectArchive() && mayCreateQuorum();
      };
    } catch (LogException e) {
      throw new StartException(StartRefusals.explain(e, config.endpoint()), e);
    }
  }

  private StartException refuse(Survey survey, Refuse refusal) {
    return new StartException(refusals(survey).message(refusal));
  }

  private StartRefusals refusals(Survey survey) {
    return new StartRefusals(survey, flags, member, config);
  }

  /**
   * Opens the planned store. Returns null if the plan turns out to be outdated once the store is
   * locked.
   */
  private @Nullable Store open(Survey survey, Open plan, Opener opener)
      throws LogException, StartException {
    checkNames(plan.store());
    if (plan instanceof StartEmpty) {
      ForeignDataMarker.clear(survey.endpoint());
    }
    Store store = load(survey, plan, opener);
    Survey locked;
    StartPlan checked;
    boolean confirmed = false;
    try {
      locked = surveyor.survey(survey, plan.store(), store);
      checked = Planner.plan(locked, flags);
      if (checked instanceof Open open && open.store().equals(plan.store())) {
        recover(store);
        protect(locked, open.store(), store.head().clusterId());
        recordOrigin(locked, store);
        if (flags.replacesKine() && config.endpoint() instanceof Endpoint.Sqlite) {
          kineFile().tidy();
        }
        report(locked, plan instanceof StartEmpty && member != null ? plan : open, store);
        confirmed = true;
        return store;
      }
    } finally {
      if (!confirmed) {
        store.close();
      }
    }
    if (checked instanceof Refuse refusal) {
      throw refuse(locked, refusal);
    }
    return null;
  }

  /**
   * Recovers from any writes that the store may have lost since it was last served, by replaying
   * the writes or skipping their revisions.
   */
  private void recover(Store store) throws LogException {
    LostWrites lostWrites = store.lostWrites();
    if (lostWrites != null) {
      lostWrites.recover(
          lastServed == null
              ? null
              : lastServed.knownStateFor(config.endpoint(), store.head(), recordFile(config)));
    }
  }

  private Store load(Survey survey, Open plan, Opener opener) throws LogException, StartException {
    try {
      return opener.open(plan.store());
    } catch (LogException.Corrupt e) {
      // Opening a damaged kine file fails with the misleading error that the file belongs to
      // another program. Report the error from the earlier inspection of the file instead.
      if (flags.replacesKine()
          && survey.named()
              instanceof Unreadable(Endpoint.Sqlite _, LogException.Unavailable cause)) {
        throw new LogException.Corrupt(cause.getMessage() + ". Restore a backup", e);
      }
      throw e;
    } catch (StartException e) {
      EtcdData etcd = survey.etcd();
      if (etcd == null
          || member == null
          || member.start() != QuorumConfig.Start.JOIN
          || Files.exists(member.directory())) {
        throw e;
      }
      String failure = String.valueOf(e.getMessage());
      throw new StartException(refusals(survey).failedJoin(failure, etcd), e);
    }
  }

  /**
   * Throws if another application already uses the name of a history table. This check runs before
   * any tables are created, so that a failure leaves no new store behind.
   */
  private void checkNames(Endpoint store) throws LogException {
    if (config.store().history() != null && store instanceof Endpoint.Server server) {
      server.checkNamesWithHistory();
    }
  }

  /**
   * Prevents kine from using the store's file. Also records any etcd or kine data next to the
   * store, so that the next startup can detect new writes to that data.
   */
  private void protect(Survey survey, Endpoint store, long clusterId) {
    if (store instanceof Endpoint.Sqlite(Path file)) {
      // A mirror doesn't record the etcd or kine data next to it, because its source may still be
      // running in the same directory.
      if (flags.role() == StartFlags.Role.MIRROR) {
        ForeignDataMarker.clear(survey.endpoint());
      } else {
        List<Finding> neighbours = new ArrayList<>(survey.watched());
        survey.neighbours().stream().filter(Unreadable.class::isInstance).forEach(neighbours::add);
        ForeignDataMarker.set(survey.endpoint(), clusterId, neighbours);
      }
      try {
        KineGuard.install(file);
      } catch (LogException e) {
        LOG.atWarn()
            .addKeyValue("error", e.getMessage())
            .log("cannot protect the store's file from being opened by kine");
      }
    }
  }

  /**
   * Records where the store was imported from, if necessary. The row is committed when the store
   * starts, before any client write.
   */
  private void recordOrigin(Survey survey, Store store) {
    Origin origin = Planner.originToRecord(survey, flags, store.head().revision());
    if (origin != null) {
      var _ =
          store
              .submit(new Command.PutMeta(origin.row()))
              .whenComplete((_, failure) -> {
                if (failure != null) {
                  LOG.atWarn()
                      .addKeyValue("error", failure.getMessage())
                      .log(
                          "kine's revision was not recorded, so the next startup may be "
                              + "refused");
                }
              });
    }
  }

  private void report(Survey survey, Open plan, Store store) {
    LOG.atInfo()
        .addKeyValue("store", plan.store())
        .addKeyValue("revision", store.head().revision())
        .addKeyValue("reason", loadReason != null ? loadReason : plan.reason())
        .log("serving this store");
    Endpoint denied =
        plan instanceof StartEmpty || loadReason != null ? surveyor.deniedDatabase() : null;
    if (denied != null) {
      LOG.atWarn()
          .addKeyValue("database", denied)
          .log(
              "this user has no permission to read the database in which version 0.1 kept"
                  + " its store. If it contains a store, stop Rowan and grant access to it");
    }
    warnOfOtherStores(survey, store.head().revision() <= 1);
    if (plan instanceof Serve serve) {
      for (Foreign unused : serve.unused()) {
        LOG.atWarn()
            .addKeyValue("location", StartRefusals.location(unused))
            .log(
                unused instanceof EtcdData etcd && etcd.restored() != null
                    ? "restored etcd data is not used"
                    : "etcd or kine data next to the store is not used");
      }
    }
    if (plan.store() instanceof Endpoint.Sqlite && !plan.store().equals(survey.endpoint())) {
      LogException cause =
          survey.named() instanceof Unreadable file ? file.cause() : survey.moveFailure();
      LOG.atError()
          .addKeyValue("file", survey.endpoint())
          .addKeyValue(
              "error", cause == null ? "" : StartRefusals.explain(cause, survey.endpoint()))
          .log(
              "the store cannot be moved into the file that --endpoint names, so backups "
                  + "of that file are outdated");
    }
  }

  /**
   * Warns about files of other stores. Startup is not refused, because a change of the name or the
   * backend is usually deliberate.
   */
  private void warnOfOtherStores(Survey survey, boolean empty) {
    Set<String> traces = new LinkedHashSet<>();
    survey.otherStores().forEach(store -> traces.add(store.location().toString()));
    FormerStores.find(config, empty, member != null).forEach(at -> traces.add(at.toString()));
    if (!traces.isEmpty() && !flags.beginEmpty()) {
      LOG.atWarn()
          .addKeyValue("files", traces)
          .log(
              "these files belong to another store, which is not served. Check --endpoint, --name and --data-dir, or move the files away");
    }
  }

  private void fill(Survey survey, Fill plan, @Nullable Copier copier)
      throws LogException, StartException {
    Endpoint target = plan.target();
    checkNames(target);
    if (!target.equals(survey.endpoint()) && !kineFile().clearStaging(() -> isPlanned(plan))) {
      return;
    }
    switch (plan) {
      case ImportKine(Endpoint kine, Endpoint _) -> importKine(survey, kine, target);
      case ImportEtcd(RestoredEtcd restored, Endpoint _) -> {
        EtcdRestore.complete(restored, (Endpoint.Sqlite) target, member);
        loadReason = "it was imported from etcd's restored data in " + restored.directory();
      }
      case RestoreArchive _ -> restore(survey, target);
      case CopySource _ -> {
        pages.reached(Stage.COPYING);
        while (!requireNonNull(copier).attempt(target)) {
          pause("source");
        }
        loadReason = "it was copied from the source of --follow";
      }
    }
  }

  private boolean isPlanned(StartPlan plan) throws LogException {
    return Planner.plan(surveyor.survey(), flags).equals(plan);
  }

  /**
   * Imports kine's table. If the import fails because another instance finished its own import
   * first, that instance's store is served.
   */
  private void importKine(Survey survey, Endpoint kine, Endpoint target)
      throws LogException, StartException {
    switch (KineImport.importAtStartup(kine, target, config.store(), memory, stopRequested)) {
      case ImportResult.Imported _ -> {
        loadReason = "it was imported from kine's table in " + kine;
        if (!kine.equals(survey.endpoint()) || kine instanceof Endpoint.Server) {
          LOG.atWarn().addKeyValue("kine", kine).log(KineImport.BACKUP_WARNING);
        }
      }
      case ImportResult.DatabaseFailed(String message, LogException cause) -> {
        if (target.findStore(List.of()) == null) {
          if (Outages.isTransient(cause)) {
            throw cause;
          }
          throw new StartException(message, cause);
        }
      }
      case ImportResult.Rejected(String message) -> {
        StoreSummary found = target.findStore(List.of());
        if (found == null || found.position() <= Head.BULK_LOADED_POSITION) {
          throw new StartException(message);
        }
      }
    }
  }

  /**
   * Restores the store from the archive. If the bucket is unreachable, this method waits. Starting
   * with an empty store instead would make clients conclude that all data was deleted.
   */
  private void restore(Survey survey, Endpoint target) throws LogException, StartException {
    pages.reached(Stage.RESTORING);
    // Write a marker that lists no etcd or kine data, so that any such data in the directory is
    // treated as a conflict. The operator hasn't confirmed that the archive should take precedence.
    ForeignDataMarker.setForNewStore(survey.endpoint());
    var restore = new EmptyStoreRestore(requireNonNull(config.backup()), stopRequested::isDone);
    while (!restore.attempt(target)) {
      pause("archive");
    }
    if (target.findStore(List.of()) == null) {
      ForeignDataMarker.clear(survey.endpoint());
      surveyor.recordArchive(ArchiveContent.EMPTY);
    } else {
      loadReason = "it was restored from the archive";
    }
  }

  private void replaceKineFile(ReplaceKineFile plan) {
    KineFile file = kineFile();
    RowanStore store = plan.store();
    try {
      if (store == null && file.clearStaging(() -> isPlanned(plan))) {
        new Endpoint.Sqlite(file.staging()).open(false).close();
      }
      if (file.replace(() -> isPlanned(plan))) {
        LOG.atInfo()
            .addKeyValue("file", config.endpoint())
            .addKeyValue("kineData", Objects.toString(file.preservedFile(), "none"))
            .log("moved the store into the file specified by --endpoint");
      }
    } catch (LogException e) {
      surveyor.recordMoveFailure(e);
    }
  }

  private KineFile kineFile() {
    return new KineFile(((Endpoint.Sqlite) config.endpoint()).file());
  }

  private void pause(String dependency) throws StartException {
    try {
      stopRequested.get(RETRY_AFTER.toNanos(), TimeUnit.NANOSECONDS);
      throw new StartException("asked to stop while waiting for the " + dependency);
    } catch (TimeoutException e) {
      LOG.trace("the retry delay has elapsed");
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new StartException("interrupted while waiting for the " + dependency, e);
    } catch (ExecutionException e) {
      throw new IllegalStateException(e);
    }
  }
}
