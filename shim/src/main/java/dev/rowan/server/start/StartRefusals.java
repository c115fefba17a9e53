package dev.rowan.server.start;

import static java.util.Objects.requireNonNull;

import dev.rowan.dialects.KineTable;
import dev.rowan.dialects.LogException;
import dev.rowan.dialects.endpoint.Endpoint;
import dev.rowan.dialects.sqlite.KineFile;
import dev.rowan.features.backup.continuous.BackupConfig;
import dev.rowan.features.backup.snapshot.EtcdDataDirectory;
import dev.rowan.features.backup.snapshot.RestoredEtcd;
import dev.rowan.features.quorum.QuorumConfig;
import dev.rowan.features.quorum.RefusalRecord;
import dev.rowan.features.quorum.members.MemberIds;
import dev.rowan.server.config.ServerConfig;
import dev.rowan.server.start.Finding.EtcdData;
import dev.rowan.server.start.Finding.Foreign;
import dev.rowan.server.start.Finding.KineData;
import dev.rowan.server.start.Finding.RowanStore;
import dev.rowan.server.start.Finding.Unreadable;
import dev.rowan.server.start.StartPlan.Archived;
import dev.rowan.server.start.StartPlan.DataElsewhere;
import dev.rowan.server.start.StartPlan.Doubt;
import dev.rowan.server.start.StartPlan.Inaccessible;
import dev.rowan.server.start.StartPlan.NotMember;
import dev.rowan.server.start.StartPlan.NotOwner;
import dev.rowan.server.start.StartPlan.Refuse;
import dev.rowan.server.start.StartPlan.RefusedMember;
import dev.rowan.server.start.StartPlan.TwoCandidates;
import dev.rowan.server.start.StartPlan.Vanished;
import dev.rowan.store.model.Origin;
import java.io.IOException;
import java.nio.file.AccessDeniedException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Builds the error message for a refused startup, including a command for each possible remedy. The
 * message reports the number of keys in each location, so building it reads all of those keys.
 */
final class StartRefusals {
  private static final Logger LOG = LoggerFactory.getLogger(StartRefusals.class);

  /**
   * The parent of the state directories of systemd's dynamic users. systemd maps the user IDs in
   * them, so the IDs that Rowan sees aren't those that the operator has to set.
   */
  private static final Path SYSTEMD_STATE = Path.of("/var/lib/private");

  private static final String DEFAULT_TOKEN = "etcd-cluster";

  private static final String BEGIN_EMPTY_ADVICE =
      ". To start with an empty store, add --begin-empty";

  private final Survey survey;
  private final StartFlags flags;
  private final @Nullable QuorumConfig member;
  private final String name;
  private final @Nullable BackupConfig backup;
  private final Path recordFile;

  StartRefusals(
      Survey survey, StartFlags flags, @Nullable QuorumConfig member, ServerConfig config) {
    this.name = config.name();
    this.backup = config.backup();
    this.recordFile = Startup.recordFile(config);
    this.survey = survey;
    this.flags = flags;
    this.member = member;
  }

  String message(Refuse refusal) {
    return switch (refusal) {
      case DataElsewhere(List<Finding> data) -> dataElsewhereMessage(data);
      case TwoCandidates two -> twoCandidates(two);
      case Vanished(LastServed record, List<Finding> data) -> vanished(record, data);
      case Archived() ->
          ("there is no store in %s, although the archive %s shows that one existed. To restore it,"
                  + " %s. If this is a new store, give it a new prefix in --backup-url%s")
              .formatted(
                  survey.endpoint(),
                  requireNonNull(backup).archive(),
                  member == null
                      ? "add --restore-if-empty, or run rowan restore"
                      : "start the members that still have their data, or run rowan restore on"
                          + " each member",
                  BEGIN_EMPTY_ADVICE);
      case NotOwner(RowanStore store) ->
          store.location()
              + (member == null
                  ? " follows another store, or is frozen. Start Rowan with --follow. Only rowan switch makes it the owner"
                  : " is a mirror of another store, and a quorum cannot be a mirror. Start it with"
                      + " --follow and without --initial-cluster, run rowan switch, and grow it"
                      + " into a quorum afterwards");
      case NotMember(RowanStore store) ->
          store.location()
              + " was restored for a member of a quorum, but its directory doesn't list the"
              + " members. Start it once with the --name, --initial-cluster and "
              + "--initial-cluster-token of the restore";
      case RefusedMember() ->
          ("a running quorum has refused this member, so it won't start a second store. To join"
                  + " that quorum, add the member with etcdctl member add, and set --initial-cluster."
                  + " If that quorum no longer exists, delete %s")
              .formatted(survey.endpoint().spoolDirectory().resolve(RefusalRecord.NAME));
      case Inaccessible(Endpoint location, LogException cause) -> explain(cause, location);
    };
  }

  private String vanished(LastServed record, List<Finding> data) {
    StringBuilder message =
        new StringBuilder(
            "the store in %s is missing, although %s shows that Rowan served it up to revision %s."
                .formatted(survey.endpoint(), recordFile, record.head().revision()));
    message.append(
        backup == null || member != null
            ? " Restore it, or correct its location"
            : " Correct its location, or add --restore-if-empty to restore it from "
                + backup.archive());
    // No command is offered for the data of etcd or kine, because an import reuses revisions.
    for (Finding other : data) {
      message.append(". ");
      message.append(
          other instanceof Foreign
              ? location(other)
                  + " lacks all of Rowan's writes. If nothing newer is left, import it, and run"
                  + " rowan bump before you start Rowan"
              : describeHiddenData(other));
    }
    return "%s. If a new store is intended, delete %s%s"
        .formatted(message, recordFile, BEGIN_EMPTY_ADVICE);
  }

  /**
   * Extends the error message for a member that failed to join but has an etcd data directory. The
   * join may have failed because the other members still run etcd, or because there are no other
   * members.
   */
  String failedJoin(String failure, EtcdData etcd) {
    String moving =
        survey.endpoint() instanceof Endpoint.Sqlite(Path file) && Files.exists(file)
            ? "To start a new quorum with the data,"
            : describeHiddenData(etcd) + ". Then";
    return "%s. %s start Rowan without --initial-cluster-state=existing".formatted(failure, moving);
  }

  private String dataElsewhereMessage(List<Finding> data) {
    boolean mayBeginEmpty =
        (flags.replacesKine() || survey.kineInFile() == null)
            && data.stream().noneMatch(each -> each instanceof EtcdData etcd && isDenied(etcd));
    // If the import target is unreadable, report only that problem, because no import can succeed
    // until it is fixed.
    List<Finding> blocking = data.stream().filter(this::isUnreadableTarget).toList();
    String message =
        (blocking.isEmpty() ? data : blocking)
            .stream().map(this::describeHiddenData).collect(Collectors.joining(". "));
    if (data.size() > 1) {
      message =
          ("several locations could contain the store, and Rowan cannot tell which is "
                  + "current: %s. %s")
              .formatted(
                  data.stream().map(StartRefusals::describe).collect(Collectors.joining("; ")),
                  message);
    }
    return message + (mayBeginEmpty ? BEGIN_EMPTY_ADVICE : "");
  }

  private static boolean isDenied(EtcdData etcd) {
    return !Files.isExecutable(etcd.directory());
  }

  /**
   * Describes existing data that would be overlooked if the server started empty, and explains how
   * to use that data.
   */
  private String describeHiddenData(Finding data) {
    return switch (data) {
      case EtcdData etcd when isDenied(etcd) ->
          "%s cannot be read, and may contain a store or etcd's data.%s"
              .formatted(etcd.directory(), owner(etcd.directory()));
      case EtcdData etcd ->
          "%s has the data of an etcd.%s To import it, %s"
              .formatted(etcd.directory(), owner(etcd.directory()), importAdvice(etcd));
      case KineData kine ->
          "%s has the data of a kine. To import it, %s"
              .formatted(kine.location(), importAdvice(kine));
      case RowanStore store ->
          "%s already contains a store. To use it, %s"
              .formatted(store.location(), endpointAdvice(store));
      case Unreadable(Endpoint location, LogException cause) ->
          "%s may contain data, but cannot be read: %s"
              .formatted(location, explain(cause, location));
    };
  }

  private String twoCandidates(TwoCandidates two) {
    RowanStore store = two.store();
    Finding other = two.other();
    String both =
        "%s. The candidates are %s, and %s".formatted(cause(two), describe(store), describe(other));
    if (other instanceof RowanStore second && two.doubt() == Doubt.UNRELATED) {
      return store.location() instanceof Endpoint.Server
          ? both + ". To choose, add the name of its database to the endpoint"
          : "%s. To use the first, run: %s. To use the second, run: %s. Then start Rowan again"
              .formatted(both, setAside(second), setAside(store));
    }
    return ("%s. To use the first, add --ignore-newer-source, or set"
            + " ETCD_IGNORE_NEWER_SOURCE=true. To use the other data, %s")
        .formatted(both, replacementAdvice(other, store));
  }

  private String cause(TwoCandidates two) {
    RowanStore store = two.store();
    return switch (two.doubt()) {
      case SOURCE_NEWER ->
          sinceImport(two)
              + (store.summary().revision() > requireNonNull(store.origin()).imported()
                  ? ". Both have been written to since then, and their changes cannot be "
                      + "merged"
                  : ". The store is missing the writes made there since the import");
      case SOURCE_OLDER -> sinceImport(two) + ". It may have been restored from a backup";
      case SOURCE_REPLACED ->
          "this store was imported from %s, which now contains a different Rowan store"
              .formatted(location(two.other()));
      case RESTORED ->
          location(two.other())
              + " contains restored etcd data, but Rowan already has another store";
      case UNRELATED ->
          two.other() instanceof RowanStore
              ? "%s and %s both contain a store".formatted(location(two.other()), store.location())
              : "two locations could contain the store, and Rowan cannot tell which is "
                  + "current";
    };
  }

  private static String sinceImport(TwoCandidates two) {
    Origin origin = requireNonNull(two.store().origin());
    return ("this store was imported from the %s data in %s at revision %s, but that data is now "
            + "at revision %s")
        .formatted(
            origin.program(),
            location(two.other()),
            origin.revision(),
            ((Foreign) two.other()).revision());
  }

  /** Returns instructions for replacing a store with the data of etcd or kine. */
  private String replacementAdvice(Finding data, RowanStore store) {
    if (data instanceof RowanStore successor) {
      return endpointAdvice(successor);
    }
    if (store.location() instanceof Endpoint.Server) {
      return "delete Rowan's tables (head, instance, log, meta, store, rowan_schema_history, and if"
          + " it kept a history: history, history_state, history_value, moment) and the file "
          + recordFile
          + " on each instance, and import again"
          + withoutRestore();
    }
    Path file = file(store.location());
    if (data instanceof KineData kine && kine.location().equals(store.location())) {
      Path moved = unusedDirectory(file).resolve(file.getFileName());
      return "run: %s && rowan import --from kine:sqlite://%s %s"
              .formatted(setAside(store), quoted(moved), target(file))
          + withNewArchive();
    }
    String everyMember = member == null ? "" : "on every member, ";
    boolean automatic =
        (data instanceof EtcdData etcd && etcd.restored() != null && etcd.equals(survey.etcd()))
            || (flags.replacesKine() && data.equals(survey.kineAt(survey.kineEndpoint())));
    String next =
        automatic || !(data instanceof Foreign foreign)
            ? "start Rowan again"
            : importAdvice(foreign);
    return "%srun: %s. Then %s%s"
        .formatted(
            everyMember, setAside(store), next, automatic ? withoutRestore() : withNewArchive());
  }

  /**
   * Returns the advice to drop --restore-if-empty, if it is set, because the next startup would
   * otherwise restore the same archive again.
   */
  private String withoutRestore() {
    return flags.restoreIfEmpty()
        ? ", without --restore-if-empty and with a new prefix in --backup-url"
        : withNewArchive();
  }

  /**
   * Returns the advice to use a new backup prefix, because the existing archive belongs to the
   * store that is being replaced.
   */
  private String withNewArchive() {
    return backup != null ? ". Give the new store a new prefix in --backup-url" : "";
  }

  /** Returns the shell command that moves a SQLite store's files into a new directory. */
  private String setAside(RowanStore store) {
    Path file = file(store.location());
    List<Path> files = new ArrayList<>(KineFile.withCompanions(file));
    if (store.location().equals(survey.endpoint()) && Files.exists(recordFile)) {
      files.add(recordFile.toAbsolutePath());
    }
    if (member != null
        && store.location().equals(survey.endpoint())
        && Files.exists(member.directory())) {
      files.add(member.directory().toAbsolutePath());
    }
    String directory = quoted(unusedDirectory(file));
    return "mkdir %s && mv %s %s"
        .formatted(
            directory,
            files.stream().map(StartRefusals::quoted).collect(Collectors.joining(" ")),
            directory);
  }

  private static Path unusedDirectory(Path file) {
    int number = 1;
    while (Files.exists(file.resolveSibling("unused-" + number))) {
      number++;
    }
    return file.resolveSibling("unused-" + number);
  }

  private static String endpointAdvice(RowanStore store) {
    return store.location() instanceof Endpoint.Sqlite
        ? "start Rowan with --endpoint sqlite://" + quoted(file(store.location()))
        : "add the database's name to the endpoint";
  }

  private String importAdvice(Foreign data) {
    return switch (data) {
      case EtcdData etcd -> importAdvice(etcd);
      case KineData kine -> importAdvice(kine);
    };
  }

  private String importAdvice(EtcdData etcd) {
    List<RestoredEtcd.Member> cluster = members(etcd);
    boolean flagsNameOne = member == null || member.members().size() == 1;
    if (cluster.size() < 2) {
      return flagsNameOne
          ? "run: " + singleServerImportCommand(etcd)
          : restoreAllMembersAdvice(etcd, membersFromFlags() + tokenOption());
    }
    // etcd ignores --initial-cluster after its first startup, so the flag may list fewer members
    // than the cluster has. The members' cluster tokens may also differ, so the suggested command
    // omits the token.
    String stored =
        cluster.stream()
            .flatMap(one -> one.peerUrls().stream().map(url -> one.name() + "=" + url))
            .collect(Collectors.joining(","));
    boolean flagsNameAll = member != null && member.members().size() >= cluster.size();
    return ("stop the clients, and then all %s members of that etcd cluster, because Rowan cannot"
            + " join them. Its file may list former members, so compare with etcdctl member list. "
            + "Then %s%s")
        .formatted(
            cluster.size(),
            restoreAllMembersAdvice(etcd, flagsNameAll ? membersFromFlags() : stored),
            flagsNameOne
                ? ". For a single server instead, run this only on the member that was "
                    + "stopped last: "
                    + singleServerImportCommand(etcd)
                : "");
  }

  private static List<RestoredEtcd.Member> members(EtcdData etcd) {
    try {
      return EtcdDataDirectory.members(etcd.directory());
    } catch (IOException e) {
      LOG.debug("etcd's members cannot be read", e);
      return List.of();
    }
  }

  private String singleServerImportCommand(EtcdData etcd) {
    String source = quoted(etcd.directory()) + walOption(etcd);
    return member == null
        ? "rowan import --from %s %s".formatted(source, target(importTarget()))
        : restoreCommand(source, membersFromFlags() + tokenOption());
  }

  /**
   * Returns instructions for restoring all members from the same etcd database file. Each etcd
   * member's file is different, so stores restored from separate files would differ too.
   */
  private String restoreAllMembersAdvice(EtcdData etcd, String members) {
    return "copy the directory of ONE stopped etcd member, the one that was stopped last, to COPY on every machine, and run: "
        + restoreCommand("COPY" + walOption(etcd), members);
  }

  private String restoreCommand(String source, String members) {
    return "rowan restore %s %s --name %s --bump-revision 0 --initial-cluster %s"
        .formatted(source, target(importTarget()), member == null ? name : member.name(), members);
  }

  private String tokenOption() {
    return member == null || hasDefaultToken(member) ? "" : " --initial-cluster-token TOKEN";
  }

  /**
   * Returns the option "--wal-dir DIR" if etcd's WAL is outside its data directory. The operator
   * must fill in DIR, because Rowan doesn't know the location.
   */
  private static String walOption(EtcdData etcd) {
    return EtcdDataDirectory.lacksLog(etcd.directory()) ? " --wal-dir DIR" : "";
  }

  private String membersFromFlags() {
    return requireNonNull(member).members().stream()
        .flatMap(one -> one.peerUrls().stream().map(url -> one.name() + "=" + url))
        .collect(Collectors.joining(","));
  }

  private String importAdvice(KineData kine) {
    String command = "stop kine and run: rowan import --from kine:";
    if (kine.location() instanceof Endpoint.Sqlite) {
      command += "sqlite://" + quoted(file(kine.location()));
    }
    if (survey.endpoint() instanceof Endpoint.Server) {
      // The message says "URL" instead of the actual endpoint, because only the operator knows the
      // full URL, including the
      // password.
      return command + " --endpoint URL. URL is the endpoint of this server";
    }
    command += " " + target(importTarget());
    if (survey.kineInFile() != null && !flags.replacesKine()) {
      command += ". Then start Rowan with that --endpoint";
    }
    return member == null || member.members().size() == 1
        ? command
        : command
            + ". Do that on one member, start it with only its own name in --initial-cluster, and"
            + " add the others with etcdctl member add. If they have started already, stop them"
            + " first and delete their stores";
  }

  private boolean isUnreadableTarget(Finding data) {
    return survey.endpoint() instanceof Endpoint.Sqlite
        && data instanceof Unreadable(Endpoint.Sqlite location, LogException _)
        && file(location).equals(importTarget());
  }

  /**
   * Returns the file to import into. If kine's table is in the configured file, this is the staging
   * file, because a store cannot be imported into kine's own file.
   */
  private Path importTarget() {
    Path file = file(survey.endpoint());
    return survey.kineInFile() == null ? file : new KineFile(file).staging();
  }

  /**
   * Returns whether the quorum uses the default cluster token. The token can be checked against the
   * initial members' ids, which are derived from their URLs and the token.
   */
  private static boolean hasDefaultToken(QuorumConfig quorum) {
    return quorum.members().stream()
        .allMatch(one ->
            one.id()
                == MemberIds.initialMemberId(
                    one.peerUrls().stream().map(Object::toString).toList(), DEFAULT_TOKEN));
  }

  private static String describe(Finding data) {
    return switch (data) {
      case RowanStore store ->
          "Rowan's store in %s (%s)"
              .formatted(location(data), size(data, store.summary().revision()));
      case KineData kine ->
          "kine's table in %s (%s)".formatted(location(data), size(data, kine.revision()));
      case EtcdData etcd ->
          "etcd's data in %s (%s)".formatted(location(data), size(data, etcd.revision()));
      case Unreadable _ -> location(data) + " (unreadable)";
    };
  }

  private static String size(Finding data, long revision) {
    if (revision == Foreign.UNKNOWN) {
      return "unreadable";
    }
    try {
      long keys = countKeys(data);
      return "%s %s at revision %s".formatted(keys, keys == 1 ? "key" : "keys", revision);
    } catch (LogException | IOException e) {
      LOG.debug("the keys cannot be counted", e);
      return "an unknown number of keys at revision " + revision;
    }
  }

  private static long countKeys(Finding data) throws LogException, IOException {
    return switch (data) {
      case RowanStore store -> store.location().countKeys();
      case EtcdData etcd -> EtcdDataDirectory.countKeys(etcd.directory());
      case KineData kine -> {
        try (KineTable table = kine.location().openKine()) {
          yield table.countKeys();
        }
      }
      case Unreadable unreadable -> throw unreadable.cause();
    };
  }

  static String location(Finding data) {
    return switch (data) {
      case RowanStore store -> store.location().toString();
      case KineData kine -> kine.location().toString();
      case EtcdData etcd -> etcd.directory().toString();
      case Unreadable unreadable -> unreadable.location().toString();
    };
  }

  /**
   * Explains why a database cannot be used. If file permissions may be the cause, the message
   * includes the file's owner. This matters because etcd and kine containers create their volumes
   * as a different user than Rowan's image runs as.
   */
  static String explain(LogException failure, Endpoint location) {
    if (String.valueOf(failure.getMessage()).endsWith("Read-only file system")) {
      return failure.getMessage()
          + ". Choose a writable volume; under systemd, that is /var/lib/rowan";
    }
    String owner = location instanceof Endpoint.Sqlite(Path file) ? owner(file) : "";
    if (owner.isEmpty() && failure.getCause() instanceof AccessDeniedException denied) {
      owner = owner(Path.of(denied.getFile()));
    }
    return failure.getMessage() + (owner.isEmpty() ? "" : "." + owner);
  }

  /**
   * Returns a sentence that names the file's owner, or an empty string if this process may write to
   * the file.
   *
   * @param file the file to examine; if it is missing, its directory is examined instead
   */
  private static String owner(Path file) {
    Path existingPath = file.toAbsolutePath();
    Path above = existingPath.getParent();
    while (above != null && !Files.exists(existingPath)) {
      existingPath = above;
      above = above.getParent();
    }
    try {
      Object owner = Files.getAttribute(existingPath, "unix:uid");
      // The numeric uid is preferred, because a user in a container may have no name.
      Path process = Path.of("/proc/self");
      Object self =
          Files.exists(process)
              ? Files.getAttribute(process, "unix:uid")
              : System.getProperty("user.name");
      if (owner.equals(self) || Files.isWritable(existingPath)) {
        return "";
      }
      Path real = existingPath.toRealPath();
      int depth = SYSTEMD_STATE.getNameCount() + 1;
      if (real.startsWith(SYSTEMD_STATE) && real.getNameCount() > depth) {
        return " %s has the wrong owner. Run: chown -R --reference=/%s /%2$s"
            .formatted(existingPath, real.subpath(0, depth));
      }
      return " %s belongs to user %s: start Rowan as that user, or change its owner to user %s."
          .formatted(existingPath, owner, self);
    } catch (IOException | UnsupportedOperationException e) {
      LOG.debug("the owner of a file is unknown", e);
      return "";
    }
  }

  private static Path file(Endpoint sqlite) {
    return ((Endpoint.Sqlite) sqlite).file().toAbsolutePath().normalize();
  }

  private static String target(Path file) {
    return file.endsWith(Endpoint.DEFAULT_FILE)
        ? "--data-dir " + quoted(requireNonNull(file.getParent()))
        : "--endpoint sqlite://" + quoted(file);
  }

  private static String quoted(Path path) {
    String text = path.toString();
    return text.matches("[\\w@%+=:,./-]+") ? text : "'" + text.replace("'", "'\\''") + "'";
  }
}
