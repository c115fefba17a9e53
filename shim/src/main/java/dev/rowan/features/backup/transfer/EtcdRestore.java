package dev.rowan.features.backup.transfer;

import dev.rowan.base.command.CommandException;
import dev.rowan.base.command.Progress;
import dev.rowan.base.etcd.StartException;
import dev.rowan.dialects.endpoint.Endpoint;
import dev.rowan.features.backup.snapshot.Restore;
import dev.rowan.features.backup.snapshot.RestoreReport;
import dev.rowan.features.backup.snapshot.RestoreSource;
import dev.rowan.features.backup.snapshot.RestoredEtcd;
import dev.rowan.features.quorum.PeerUrl;
import dev.rowan.features.quorum.QuorumConfig;
import dev.rowan.features.quorum.SeededMember;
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
 * Supports etcd's own restore procedure, in which {@code etcdutl snapshot restore} creates a data
 * directory and the server is then started on it. Rowan imports the directory, and leaves its files
 * unchanged.
 */
public final class EtcdRestore {

  private static final Logger LOG = LoggerFactory.getLogger(EtcdRestore.class);

  private EtcdRestore() {}

  /**
   * Imports a restored directory into an empty store.
   *
   * @param member the quorum configuration, or null for a single server
   */
  public static void complete(
      RestoredEtcd restored, Endpoint.Sqlite store, @Nullable QuorumConfig member)
      throws StartException {
    Path file = store.file();
    LOG.atInfo()
        .addKeyValue("etcd", restored.directory())
        .log("importing a restored etcd data directory");
    try {
      RestoreReport report =
          member == null
              ? Restore.restore(
                  new RestoreSource(restored.directory(), false, 0), store, Progress.IGNORED)
              : Restore.restore(
                  restored,
                  new SeededMember(
                      file, member.directory(), restored.memberId(), members(restored)));
      mark(restored, file);
      LOG.atInfo()
          .addKeyValue("revision", report.head().revision())
          .log(
              "imported a restored etcd data directory; its files are no longer used, and"
                  + " are left unchanged");
    } catch (CommandException | IllegalArgumentException e) {
      throw new StartException("importing " + restored.directory() + ": " + e.getMessage(), e);
    }
  }

  /**
   * Records the import by creating two empty marker files, first in etcd's directory and then next
   * to the store. Restoring the same snapshot again removes the marker in etcd's directory. The
   * missing marker is the only sign of such a repeated restore.
   */
  private static void mark(RestoredEtcd restored, Path store) {
    try {
      Files.deleteIfExists(markOf(store));
      Files.write(
          markOf(restored), new byte[0], StandardOpenOption.CREATE, StandardOpenOption.SYNC);
      Files.createFile(markOf(store));
    } catch (IOException e) {
      LOG.debug("could not mark the restored etcd data directory as imported", e);
    }
  }

  private static Path markOf(RestoredEtcd restored) {
    return restored.directory().resolve("member").resolve("imported-by-rowan");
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
   * Returns whether etcd's directory has been restored again since it was imported into the store.
   */
  public static boolean isRepeated(RestoredEtcd restored, Path store) {
    return Files.exists(markOf(store)) && Files.notExists(markOf(restored));
  }
}
