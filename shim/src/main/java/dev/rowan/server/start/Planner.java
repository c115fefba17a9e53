package dev.rowan.server.start;

import dev.rowan.dialects.LogException;
import dev.rowan.dialects.endpoint.Endpoint;
import dev.rowan.dialects.sqlite.KineFile;
import dev.rowan.features.backup.snapshot.RestoredEtcd;
import dev.rowan.features.backup.transfer.KineImport;
import dev.rowan.server.start.Finding.EtcdData;
import dev.rowan.server.start.Finding.Foreign;
import dev.rowan.server.start.Finding.KineData;
import dev.rowan.server.start.Finding.RowanStore;
import dev.rowan.server.start.Finding.Unreadable;
import dev.rowan.server.start.StartFlags.Role;
import dev.rowan.server.start.StartPlan.Archived;
import dev.rowan.server.start.StartPlan.CopySource;
import dev.rowan.server.start.StartPlan.DataElsewhere;
import dev.rowan.server.start.StartPlan.Doubt;
import dev.rowan.server.start.StartPlan.ImportEtcd;
import dev.rowan.server.start.StartPlan.ImportKine;
import dev.rowan.server.start.StartPlan.Inaccessible;
import dev.rowan.server.start.StartPlan.InspectArchive;
import dev.rowan.server.start.StartPlan.NotMember;
import dev.rowan.server.start.StartPlan.NotOwner;
import dev.rowan.server.start.StartPlan.Refuse;
import dev.rowan.server.start.StartPlan.RefusedMember;
import dev.rowan.server.start.StartPlan.ReplaceKineFile;
import dev.rowan.server.start.StartPlan.RestoreArchive;
import dev.rowan.server.start.StartPlan.Serve;
import dev.rowan.server.start.StartPlan.StartEmpty;
import dev.rowan.server.start.StartPlan.TwoCandidates;
import dev.rowan.server.start.StartPlan.Vanished;
import dev.rowan.server.start.Survey.ArchiveContent;
import dev.rowan.store.model.Origin;
import java.util.List;
import java.util.Objects;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Decides which data the server serves at startup, in every mode. The plan depends only on the
 * flags and on the data that was found (the {@link Survey}), and follows three rules:
 *
 * <ol>
 *   <li>An empty store is never started next to other data, or instead of a store of which a local
 *       record or an archive remains, unless {@code --begin-empty} is set.
 *   <li>If two locations could contain the current data, and nothing proves which one does, startup
 *       is refused. Neither the revisions of different stores nor file timestamps count as proof.
 *   <li>A plan never overwrites the only copy of any data.
 * </ol>
 */
final class Planner {
  private final Survey survey;
  private final StartFlags flags;

  private Planner(Survey survey, StartFlags flags) {
    this.survey = survey;
    this.flags = flags;
  }

  static StartPlan plan(Survey survey, StartFlags flags) {
    return new Planner(survey, flags).plan();
  }

  /**
   * Returns the step or the refusal that precedes the creation of a new store, or null if nothing
   * suggests that a store has been lost.
   */
  static @Nullable StartPlan obstacleToNewStore(Survey survey, StartFlags flags) {
    return new Planner(survey, flags).obstacleToNewStore();
  }

  /**
   * Returns the directory restored by etcdutl that will be imported at startup, or null if there is
   * none.
   */
  static @Nullable RestoredEtcd pendingRestore(Survey survey, boolean beginEmpty) {
    EtcdData etcd = survey.etcd();
    boolean hasStore =
        survey.named() != null || survey.displaced() != null || survey.memberDirectory();
    return etcd == null || hasStore || beginEmpty ? null : etcd.restored();
  }

  /**
   * Returns the {@link Origin} to record for a store that is served even though kine's table also
   * has data, or null if the recorded one needs no update. Recording it preserves the operator's
   * choice of the store over kine's table. That choice applies until a client writes to kine's
   * table again.
   */
  static @Nullable Origin originToRecord(Survey survey, StartFlags flags, long revision) {
    KineData kine = survey.kineAt(survey.kineEndpoint());
    if (!flags.replacesKine()
        || flags.role() != Role.SERVER
        || kine == null
        || !kine.hasClientData()
        || (kine.equals(survey.kineInFile()) && survey.displaced() == null)) {
      return null;
    }
    Finding store = survey.displaced() != null ? survey.displaced() : survey.named();
    Origin origin = store instanceof RowanStore found ? found.origin() : null;
    boolean current =
        origin != null
            && kine.equals(survey.source())
            && kine.newestPut() <= origin.revision()
            && origin.revision() <= kine.revision();
    return current ? null : KineImport.origin(kine.location(), kine.revision(), revision);
  }

  private StartPlan plan() {
    Finding named = survey.named();
    if (survey.displaced() instanceof Unreadable(Endpoint location, LogException cause)) {
      return new Inaccessible(location, cause);
    }
    if (survey.displaced() instanceof RowanStore displaced) {
      if (named instanceof RowanStore store && !store.isCopyOf(displaced)) {
        return new TwoCandidates(store, displaced, Doubt.UNRELATED);
      }
      if (flags.replacesKine()) {
        return displaced(displaced);
      }
    }
    List<Finding> hidden = hiddenImports();
    if (!hidden.isEmpty()) {
      return new DataElsewhere(hidden);
    }
    if (named instanceof RowanStore store) {
      Refuse reasonToRefuse = reasonToRefuse(store);
      return reasonToRefuse != null ? reasonToRefuse : serve(store);
    }
    if (named != null) {
      // Opening the store either recovers it or reports why it is unusable. The plan is checked
      // again afterwards.
      return new Serve(survey.endpoint(), "the flags specify it", List.of());
    }
    return planWithoutStore();
  }

  /**
   * Returns imported stores that have never been served and would be overlooked if the configured
   * store were served instead. The list is empty unless the configured store has no writes, which
   * makes it equivalent to a new store.
   */
  private List<Finding> hiddenImports() {
    boolean unwritten =
        survey.named() instanceof RowanStore store
            ? store.summary().revision() <= 1
            : survey.named() == null && survey.memberDirectory();
    return !unwritten || flags.beginEmpty() || flags.role() == Role.MIRROR
        ? List.of()
        : List.copyOf(survey.otherStores().stream().filter(store -> !store.wasServed()).toList());
  }

  /**
   * Returns the plan for a store that replaces kine but is not at the configured endpoint (see
   * {@link Survey#displaced}).
   */
  private StartPlan displaced(RowanStore store) {
    if (isOutdatedImport(store)) {
      return new ImportKine(survey.endpoint(), store.location());
    }
    Refuse reasonToRefuse = reasonToRefuse(store);
    if (reasonToRefuse != null) {
      return reasonToRefuse;
    }
    if (store.location() instanceof Endpoint.Server) {
      return serve(store);
    }
    LogException failure =
        survey.named() instanceof Unreadable file ? file.cause() : survey.moveFailure();
    if (failure == null) {
      return new ReplaceKineFile(store);
    }
    // An earlier version may have served this store directly from the staging file. If so, keep
    // serving it from that file, since the file can't be moved.
    return store.wasServed() ? serve(store) : new Inaccessible(survey.endpoint(), failure);
  }

  /**
   * Returns whether the import should be repeated because kine's table has changed. Repeating it is
   * safe only if the store was never served, and so has no writes of its own.
   */
  private boolean isOutdatedImport(RowanStore store) {
    Origin origin = store.origin();
    KineData kine = survey.kineInFile();
    return !store.wasServed()
        && !flags.ignoreNewerSource()
        && origin != null
        && kine != null
        && kine.equals(survey.source())
        && kine.revision() > origin.revision();
  }

  /** Returns the reason why the store must not be served, or null if it may be served. */
  private @Nullable Refuse reasonToRefuse(RowanStore store) {
    if (store.summary().memberFile() && !store.wasServed() && !flags.isMember()) {
      // This store was restored for a quorum member. Without the quorum flags, each member would
      // serve its own independent store.
      return new NotMember(store);
    }
    if (!store.owner() && flags.role() != Role.MIRROR) {
      return new NotOwner(store);
    }
    if (flags.ignoreNewerSource()) {
      return null;
    }
    EtcdData restored = unimportedRestore(store);
    // A directory restored by etcdutl conflicts with the store only if it is in the store's
    // directory. The manual's rollback procedure restores into default.etcd, which is elsewhere and
    // must not block startup.
    if (restored != null && survey.isAdjacent(restored)) {
      return new TwoCandidates(store, restored, Doubt.RESTORED);
    }
    Refuse changed = changedSource(store);
    if (changed != null) {
      return changed;
    }
    Foreign competingData = competingData(store);
    return competingData == null ? null : new TwoCandidates(store, competingData, Doubt.UNRELATED);
  }

  private @Nullable EtcdData unimportedRestore(RowanStore store) {
    EtcdData etcd = survey.etcd();
    if (etcd == null || etcd.restored() == null || flags.beginEmpty()) {
      return null;
    }
    Origin origin = store.origin();
    boolean imported =
        !etcd.restoredAgain() && origin != null && origin.revision() == etcd.revision();
    return imported ? null : etcd;
  }

  private @Nullable Refuse changedSource(RowanStore store) {
    Origin origin = store.origin();
    if (survey.source() instanceof RowanStore successor) {
      return new TwoCandidates(store, successor, Doubt.SOURCE_REPLACED);
    }
    if (origin == null || !(survey.source() instanceof Foreign source) || source.newestPut() <= 0) {
      return null;
    }
    if (source.newestPut() > origin.revision()) {
      return new TwoCandidates(store, source, Doubt.SOURCE_NEWER);
    }
    // With a quorum or a shared database, each host may have its own copy of the etcd or kine data.
    // This host's copy may then be older than the copy that was imported.
    boolean oneCopy =
        (store.location() instanceof Endpoint.Sqlite && !flags.isMember())
            || (source instanceof KineData kine && kine.location() instanceof Endpoint.Server);
    return oneCopy && source.revision() < origin.revision()
        ? new TwoCandidates(store, source, Doubt.SOURCE_OLDER)
        : null;
  }

  /**
   * Returns data that etcd or kine may have served instead of this store, or null if there is none.
   */
  private @Nullable Foreign competingData(RowanStore store) {
    KineData inFile = survey.kineInFile();
    if (store.location().equals(survey.endpoint()) && isUnrelated(inFile)) {
      return inFile;
    }
    // A mirror gets its data from its source, so other local data is irrelevant.
    if (flags.beginEmpty() || flags.role() == Role.MIRROR) {
      return null;
    }
    KineData replaced = flags.replacesKine() ? survey.kineAt(survey.kineEndpoint()) : null;
    if (replaced != null
        && isUnrelated(replaced)
        && !(store.wasServed() && store.descendsFrom(replaced))) {
      return replaced;
    }
    // Only new data matters, because data that already existed at an earlier startup was left
    // behind deliberately.
    return survey.writtenSince(store.origin()).stream()
        .filter(this::isUnrelated)
        .findFirst()
        .orElse(null);
  }

  private boolean isUnrelated(@Nullable Foreign data) {
    return data != null && data.hasClientData() && !data.equals(survey.source());
  }

  private Serve serve(RowanStore store) {
    Origin origin = store.origin();
    EtcdData restored = unimportedRestore(store);
    List<Foreign> unused;
    if (flags.ignoreNewerSource() || flags.beginEmpty()) {
      unused = List.of();
    } else if (restored != null) {
      unused = List.of(restored);
    } else {
      unused = origin == null ? survey.adjacent() : List.of();
    }
    return new Serve(store.location(), reason(origin), unused);
  }

  private String reason(@Nullable Origin origin) {
    if (flags.ignoreNewerSource()) {
      return "it exists, and --ignore-newer-source skips the comparison with other data";
    }
    if (origin == null || (flags.replacesKine() && survey.source() == null)) {
      return "it exists, and no other data has appeared";
    }
    return !(survey.source() instanceof Foreign source) || source.revision() == Foreign.UNKNOWN
        ? "it was imported from "
            + origin.program()
            + ", whose data cannot be checked for later writes"
        : "it was imported from " + origin.program() + ", which has no later writes";
  }

  private StartPlan planWithoutStore() {
    KineData inFile = survey.kineInFile();
    if (inFile != null && inFile.revision() > 0 && !flags.replacesKine()) {
      // An empty store must never be created in kine's own file, regardless of the flags.
      return new DataElsewhere(List.of(Objects.requireNonNullElse(survey.displaced(), inFile)));
    }
    if (survey.memberDirectory()) {
      return new Serve(survey.endpoint(), "the member's log is next to it", List.of());
    }
    if (survey.refusedMember() && flags.role() == Role.SERVER && !flags.beginEmpty()) {
      return new RefusedMember();
    }
    Endpoint target = inFile != null && flags.replacesKine() ? staging() : survey.endpoint();
    KineData replaced = flags.replacesKine() ? survey.kineAt(survey.kineEndpoint()) : null;
    RestoredEtcd restored = pendingRestore(survey, flags.beginEmpty());
    if (restored != null) {
      return otherData().size() > 1
          ? new DataElsewhere(otherData())
          : new ImportEtcd(restored, target);
    }
    if (survey.displaced() != null && !flags.beginEmpty()) {
      return new DataElsewhere(otherData());
    }
    if (flags.role() == Role.MIRROR) {
      return new CopySource(target);
    }
    if (flags.restoreIfEmpty() && survey.archive() == ArchiveContent.UNKNOWN) {
      return new RestoreArchive(target);
    }
    if (flags.role() == Role.JOINING_MEMBER) {
      return new StartEmpty(target, "the member gets its data from the quorum");
    }
    List<Finding> data = flags.beginEmpty() ? List.of() : otherData();
    boolean onlyKine = replaced != null && data.equals(List.of(replaced));
    if (!data.isEmpty() && !onlyKine) {
      Vanished vanished = vanished();
      return vanished != null ? vanished : new DataElsewhere(data);
    }
    // A member learns only from the other members whether it would create a store.
    StartPlan obstacle = flags.isMember() ? null : obstacleToNewStore();
    if (obstacle != null) {
      return obstacle;
    }
    if (replaced != null && onlyKine) {
      return new ImportKine(replaced.location(), target);
    }
    if (target.equals(survey.endpoint())) {
      return new StartEmpty(
          target,
          flags.beginEmpty()
              ? "it is new, as requested by --begin-empty"
              : "it is new, and no other data exists");
    }
    LogException failure = survey.moveFailure();
    return failure == null
        ? new ReplaceKineFile(null)
        : new Inaccessible(survey.endpoint(), failure);
  }

  private @Nullable StartPlan obstacleToNewStore() {
    Vanished vanished = vanished();
    if (vanished != null || flags.beginEmpty() || !flags.backsUp()) {
      return vanished;
    }
    return switch (survey.archive()) {
      case UNKNOWN -> new InspectArchive();
      case STORE -> new Archived();
      case EMPTY -> null;
    };
  }

  private @Nullable Vanished vanished() {
    // If the store's file contains a kine table with client data, an operator must have replaced
    // the file with a kine backup.
    KineData inFile = survey.kineInFile();
    boolean intended = flags.beginEmpty() || (inFile != null && inFile.hasClientData());
    LastServed record = survey.lastServed();
    return record == null || intended ? null : new Vanished(record, otherData());
  }

  /**
   * Returns all existing data that would be overlooked if the server started with an empty store. A
   * kine table is omitted if the result includes the store that replaced it, or a problem with its
   * file.
   */
  private List<Finding> otherData() {
    List<Finding> all =
        Stream.concat(Stream.ofNullable(survey.displaced()), survey.neighbours().stream()).toList();
    return all.stream()
        .filter(data -> !(data instanceof KineData kine && isSuperseded(kine, all)))
        .toList();
  }

  private static boolean isSuperseded(KineData kine, List<Finding> all) {
    return kine.revision() == 0
        || all.stream()
            .anyMatch(data ->
                data instanceof RowanStore store
                    ? store.replaces(kine)
                    : data instanceof Unreadable file && file.location().equals(kine.location()));
  }

  private Endpoint staging() {
    return new Endpoint.Sqlite(
        new KineFile(((Endpoint.Sqlite) survey.endpoint()).file()).staging());
  }
}
