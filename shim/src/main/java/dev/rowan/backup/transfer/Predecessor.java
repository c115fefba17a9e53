package dev.rowan.backup.transfer;

import dev.rowan.backup.snapshot.EtcdFolder;
import dev.rowan.base.etcd.StartException;
import dev.rowan.dialects.LogException;
import dev.rowan.dialects.RevisionLog;
import dev.rowan.dialects.endpoint.Endpoint;
import dev.rowan.quorum.QuorumConfig;
import dev.rowan.quorum.members.MemberIds;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Keeps a new store from beginning empty in the place of an etcd or a kine: Kubernetes would take
 * everything for deleted.
 */
public final class Predecessor {
  private static final Logger LOG = LoggerFactory.getLogger(Predecessor.class);

  private static final String DEFAULT_TOKEN = "etcd-cluster";

  private static final String OR_EMPTY = ". To begin with an empty store, add --begin-empty";

  private Predecessor() {}

  /**
   * Rejects to begin an empty store at an endpoint where there is data of etcd or kine.
   *
   * @throws StartException naming the command that moves the data
   */
  public static void check(Endpoint endpoint) throws StartException, LogException {
    if (endpoint instanceof Endpoint.Sqlite(Path file)) {
      Path etcd = etcd(folder(file));
      if (etcd != null) {
        throw new StartException(
            "%s has the data of an etcd.%s To move it, run: rowan import --from %s %s%s"
                .formatted(etcd, owner(etcd), source(etcd), target(file), OR_EMPTY));
      }
    }
    checkKine(endpoint, endpoint);
  }

  /**
   * Rejects to begin an empty store if kine's database has its data, or a store that replaced it.
   *
   * @param store where the empty store would begin
   */
  public static void checkKine(Endpoint kine, Endpoint store) throws StartException, LogException {
    if (!kine.equals(store) && kine instanceof Endpoint.Server server && server.isFilled()) {
      throw new StartException(
          "%s has a store already. To use it, add the database's name to the endpoint%s"
              .formatted(kine, OR_EMPTY));
    }
    if (kine.kineRevision() > 0) {
      // No store can begin in kine's own file.
      boolean mayBegin = kine instanceof Endpoint.Server || !kine.equals(store);
      throw new StartException(
          "%s has the data of a kine. To move it, stop kine and run: rowan import --from %s%s"
              .formatted(kine, arguments(kine), mayBegin ? OR_EMPTY : ""));
    }
  }

  /** Rejects a file that seems damaged because it is kine's. */
  public static void checkNotKines(Endpoint file, LogException.Corrupt damage)
      throws StartException {
    try {
      checkKine(file, file);
    } catch (LogException notKines) {
      damage.addSuppressed(notKines);
    }
  }

  /** The same as {@link #check(Endpoint)} for a member of a quorum. */
  public static void check(QuorumConfig quorum, Endpoint.Sqlite endpoint)
      throws StartException, LogException {
    Path etcd = etcd(folder(endpoint.file()));
    if (etcd != null
        && quorum.start() == QuorumConfig.Start.NEW
        && !Files.exists(quorum.folder())
        && !isFilled(endpoint)) {
      throw new StartException(restore(etcd, quorum, endpoint.file()) + OR_EMPTY);
    }
  }

  /**
   * Says more about a member that can't join others and has an etcd's data: the others may be etcds
   * too, or the member is the only one.
   */
  public static StartException explain(
      StartException failure, QuorumConfig quorum, Endpoint.Sqlite endpoint) {

    Path etcd = etcd(folder(endpoint.file()));
    if (etcd == null
        || quorum.start() != QuorumConfig.Start.JOIN
        || Files.exists(quorum.folder())) {
      return failure;
    }
    String moving =
        Files.exists(endpoint.file())
            ? "To begin a quorum with the data,"
            : restore(etcd, quorum, endpoint.file()) + ". Then";
    return new StartException(
        "%s. %s start Rowan without --initial-cluster-state=existing"
            .formatted(failure.getMessage(), moving),
        failure);
  }

  private static String restore(Path etcd, QuorumConfig quorum, Path file) {
    String members =
        quorum.members().stream()
            .flatMap(member -> member.peerUrls().stream().map(url -> member.name() + "=" + url))
            .collect(Collectors.joining(","));
    String several =
        quorum.members().size() == 1 ? "" : " (all members from one copy of this directory)";
    return "%s has the data of an etcd.%s To move it, run%s: rowan restore %s %s --name %s"
            .formatted(etcd, owner(etcd), several, source(etcd), target(file), quorum.name())
        + " --initial-cluster "
        + members
        + (hasDefaultToken(quorum) ? "" : " --initial-cluster-token TOKEN");
  }

  /**
   * Explains why a file can't be used. The images of etcd and kine run as other users than Rowan's,
   * and their volumes belong to these.
   */
  public static String explain(LogException failure, Path file) {
    String owner = owner(file);
    return failure.getMessage() + (owner.isEmpty() ? "" : "." + owner);
  }

  /**
   * A sentence that says whose a file is; empty if this process may write to it.
   *
   * @param file which may be missing; its folder counts then
   */
  private static String owner(Path file) {
    Path place = file.toAbsolutePath();
    Path above = place.getParent();
    while (above != null && !Files.exists(place)) {
      place = above;
      above = above.getParent();
    }
    try {
      Object owner = Files.getAttribute(place, "unix:uid");
      // A container's user may have no name.
      Path process = Path.of("/proc/self");
      Object self =
          Files.exists(process)
              ? Files.getAttribute(process, "unix:uid")
              : System.getProperty("user.name");
      return owner.equals(self) || Files.isWritable(place)
          ? ""
          : " %s belongs to user %s: start Rowan as that user, or give it to user %s."
              .formatted(place, owner, self);
    } catch (IOException | UnsupportedOperationException e) {
      LOG.debug("the owner of a file is unknown", e);
      return "";
    }
  }

  /** Whether a restore has filled the file. One that failed leaves it empty. */
  static boolean isFilled(Endpoint.Sqlite endpoint) throws LogException {
    if (!Files.exists(endpoint.file())) {
      return false;
    }
    try (RevisionLog log = endpoint.open(false)) {
      return !log.head().isFresh();
    }
  }

  /** The ids of the first members follow from their URLs and the token. */
  private static boolean hasDefaultToken(QuorumConfig quorum) {
    return quorum.members().stream()
        .allMatch(member ->
            member.id()
                == MemberIds.first(
                    member.peerUrls().stream().map(Object::toString).toList(), DEFAULT_TOKEN));
  }

  /** An etcd's directory in the place of this one; null if there is none. */
  static @Nullable Path etcd(Path folder) {
    if (EtcdFolder.isAt(folder)) {
      return folder;
    }
    // By default etcd has default.etcd where Rowan has default.rowan.
    String name = String.valueOf(folder.getFileName());
    Path other = folder.resolveSibling(name.replaceFirst("\\.rowan$", ".etcd"));
    return EtcdFolder.isAt(other) ? other : null;
  }

  /** The file for Rowan's store beside a file of kine's, which stays as it is. */
  public static Path beside(Path kine) {
    return kine.resolveSibling(kine.getFileName() + ".rowan");
  }

  private static Path folder(Path file) {
    Path folder = file.toAbsolutePath().getParent();
    return folder == null ? file : folder;
  }

  /** The arguments for an etcd's data. If its log is elsewhere, only the user knows where. */
  private static String source(Path etcd) {
    return quoted(etcd) + (EtcdFolder.lacksLog(etcd) ? " --wal-dir DIR" : "");
  }

  private static String target(Path file) {
    return file.endsWith(Endpoint.DEFAULT_FILE)
        ? "--data-dir " + quoted(folder(file))
        : "--endpoint sqlite://" + quoted(file.toAbsolutePath());
  }

  /** The arguments for a database. Only its user knows the whole URL, with the password. */
  private static String arguments(Endpoint endpoint) {
    if (endpoint instanceof Endpoint.Sqlite(Path file)) {
      String from = "kine:sqlite://" + quoted(file.toAbsolutePath());
      String to = "--endpoint sqlite://" + quoted(beside(file.toAbsolutePath()));
      return from + " " + to + ". Then start Rowan with that --endpoint";
    }
    return "kine: --endpoint URL. URL is the endpoint of this server";
  }

  private static String quoted(Path path) {
    String text = path.toString();
    return text.matches("[\\w@%+=:,./-]+") ? text : "'" + text.replace("'", "'\\''") + "'";
  }

  /**
   * Finds the store of a process that replaces a kine. If a URL names no database, kine uses
   * another one than Rowan. The store begins in kine's database: kine's user may have no right to
   * create another. But Rowan 0.1 began such a store in its own database, where it stays.
   *
   * @param kine where kine keeps its data
   * @param endpoint the endpoint that the flags name
   */
  public static Endpoint storeInPlaceOf(Endpoint kine, Endpoint endpoint)
      throws LogException, StartException {
    if (!(endpoint instanceof Endpoint.Server own)
        || !(kine instanceof Endpoint.Server kines)
        || own.equals(kines)) {
      return endpoint;
    }
    boolean moved = own.isElsewhere() || kines.isElsewhere();
    if (!isFilled(own, moved)) {
      return kines;
    }
    if (isFilled(kines, moved)) {
      throw new StartException(
          "%s and %s both have a store: add the name of the right database to the endpoint"
              .formatted(own, kines));
    }
    return own;
  }

  /**
   * @param moved whether a store was found without libpq's variables, which may then lead nowhere
   */
  private static boolean isFilled(Endpoint.Server server, boolean moved) throws LogException {
    try {
      return server.isFilled();
    } catch (LogException e) {
      if (moved) {
        return false;
      }
      throw e;
    }
  }
}
