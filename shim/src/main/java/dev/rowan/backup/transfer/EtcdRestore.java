package dev.rowan.backup.transfer;

import dev.rowan.backup.snapshot.CommandException;
import dev.rowan.backup.snapshot.Progress;
import dev.rowan.backup.snapshot.Restore;
import dev.rowan.backup.snapshot.RestoreReport;
import dev.rowan.backup.snapshot.RestoreSource;
import dev.rowan.backup.snapshot.RestoredEtcd;
import dev.rowan.base.etcd.StartException;
import dev.rowan.dialects.LogException;
import dev.rowan.dialects.endpoint.Endpoint;
import dev.rowan.quorum.PeerUrl;
import dev.rowan.quorum.QuorumConfig;
import dev.rowan.quorum.SeededMember;
import dev.rowan.store.model.Origin;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Completes etcd's own restore: {@code etcdutl snapshot restore}, and then a start on that
 * directory. Rowan imports the directory, and leaves its files as they are.
 */
public final class EtcdRestore {

  private static final Logger LOG = LoggerFactory.getLogger(EtcdRestore.class);

  private EtcdRestore() {}

  /** The restored directory that the next start imports; null if there is none. */
  public static @Nullable RestoredEtcd pending(Endpoint endpoint) {
    if (!(endpoint instanceof Endpoint.Sqlite sqlite)) {
      return null;
    }
    RestoredEtcd restored = nextTo(sqlite);
    Path log = sqlite.spoolFolder().resolve(QuorumConfig.FOLDER);
    try {
      return restored == null || Files.exists(log) || Predecessor.isFilled(sqlite)
          ? null
          : restored;
    } catch (LogException e) {
      LOG.debug("the store cannot be opened, which the start reports", e);
      return null;
    }
  }

  private static @Nullable RestoredEtcd nextTo(Endpoint.Sqlite endpoint) {
    Path etcd = Predecessor.etcd(endpoint.spoolFolder());
    return etcd == null ? null : RestoredEtcd.at(etcd);
  }

  /** Imports a {@link #pending} directory, if there is one. */
  public static void complete(Endpoint endpoint) throws StartException {
    importPending(
        endpoint,
        restored ->
            Restore.restore(
                new RestoreSource(restored.folder(), false, 0), endpoint, Progress.IGNORED));
  }

  /** The same for a member of a quorum. */
  public static void complete(Endpoint.Sqlite endpoint, QuorumConfig quorum) throws StartException {
    importPending(
        endpoint,
        restored ->
            Restore.restore(
                restored,
                new SeededMember(
                    endpoint.file(), quorum.folder(), restored.memberId(), members(restored))));
  }

  private interface Import {
    RestoreReport of(RestoredEtcd restored) throws CommandException;
  }

  private static void importPending(Endpoint endpoint, Import imported) throws StartException {
    RestoredEtcd restored = pending(endpoint);
    if (restored == null || !(endpoint instanceof Endpoint.Sqlite(Path file))) {
      return;
    }
    LOG.atInfo().addKeyValue("etcd", restored.folder()).log("importing a restored etcd's data");
    try {
      RestoreReport report = imported.of(restored);
      mark(restored, file);
      LOG.atInfo()
          .addKeyValue("revision", report.head().revision())
          .log(
              "imported a restored etcd's data; its files are no longer used, and stay as they are");
    } catch (CommandException | IllegalArgumentException e) {
      throw new StartException("importing " + restored.folder() + ": " + e.getMessage(), e);
    }
  }

  /**
   * Leaves an empty file with etcd's data, and then one with the store. Another restore of the same
   * snapshot differs only in that it lacks the first.
   */
  private static void mark(RestoredEtcd restored, Path store) {
    try {
      Files.deleteIfExists(markOf(store));
      Files.write(
          markOf(restored), new byte[0], StandardOpenOption.CREATE, StandardOpenOption.SYNC);
      Files.createFile(markOf(store));
    } catch (IOException e) {
      LOG.debug("a restored etcd's directory cannot be marked", e);
    }
  }

  private static Path markOf(RestoredEtcd restored) {
    return restored.folder().resolve("member").resolve("imported-by-rowan");
  }

  private static Path markOf(Path store) {
    return Path.of(store + "-imported");
  }

  private static List<QuorumConfig.Member> members(RestoredEtcd restored) {
    List<QuorumConfig.Member> members = new ArrayList<>();
    for (RestoredEtcd.Member member : restored.members()) {
      List<PeerUrl> urls = member.peerUrls().stream().map(PeerUrl::parse).toList();
      members.add(new QuorumConfig.Member(member.id(), member.name(), urls));
    }
    return members;
  }

  /**
   * Rejects a store in whose directory somebody has since put a restored etcd.
   *
   * @param origin of the store; null if it has none
   */
  static void checkImported(Endpoint.Sqlite store, @Nullable Origin origin, String files)
      throws StartException {
    RestoredEtcd restored = nextTo(store);
    if (restored == null) {
      return;
    }
    boolean replaced = Files.exists(markOf(store.file())) && Files.notExists(markOf(restored));
    if (!replaced && isImported(restored, origin)) {
      return;
    }
    String message =
        "%s has a restored etcd's data, but Rowan has another store already. To keep Rowan's store, add --ignore-newer-source. To use the restored data, delete %s"
            .formatted(restored.folder(), files);
    // The manual's way back to etcd restores into the directory next to Rowan's.
    if (restored.folder().equals(store.spoolFolder())) {
      throw new StartException(message);
    }
    LOG.atWarn().addKeyValue("reason", message).log("a restored etcd's data is not used");
  }

  private static boolean isImported(RestoredEtcd restored, @Nullable Origin origin)
      throws StartException {
    try {
      return origin != null && origin.revision() == restored.revision();
    } catch (IOException | CommandException e) {
      throw new StartException("reading " + restored.folder() + ": " + e.getMessage(), e);
    }
  }
}
