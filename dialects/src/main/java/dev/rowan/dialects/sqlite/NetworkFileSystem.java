package dev.rowan.dialects.sqlite;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Locale;
import java.util.Set;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Warns of network file systems, which can damage SQLite files: locks and shared memory don't
 * always work there, and a second machine may write to the same file.
 */
final class NetworkFileSystem {
  private static final Logger LOG = LoggerFactory.getLogger(NetworkFileSystem.class);

  /** The kernel's names. */
  private static final Set<String> TYPES =
      Set.of(
          "nfs",
          "nfs4",
          "cifs",
          "smb2",
          "smb3",
          "smbfs",
          "9p",
          "afs",
          "ceph",
          "lustre",
          "gpfs",
          "beegfs",
          "orangefs",
          "fhgfs",
          "panfs",
          "ncpfs");

  /** The kernel's names of FUSE programs for remote files. */
  private static final Set<String> FUSE_TYPES =
      Set.of(
          "sshfs",
          "glusterfs",
          "ceph",
          "ceph-fuse",
          "s3fs",
          "goofys",
          "gcsfuse",
          "mountpoint-s3",
          "blobfuse",
          "blobfuse2",
          "rclone",
          "juicefs",
          "seaweedfs",
          "mfs",
          "nfs",
          "smbnetfs",
          "cvmfs2",
          "davfs");

  private static final String FUSE = "fuse.";

  private NetworkFileSystem() {}

  /**
   * Logs a warning if a file is on a network file system.
   *
   * @param file may be missing, but its directory must exist
   */
  static void warnOf(Path file) {
    String type;
    try {
      type = Files.getFileStore(file.resolveSibling("")).type();
    } catch (IOException e) {
      // For example in a chroot, where the process can't see the mount points.
      LOG.atDebug().setCause(e).log("the type of the file system cannot be found out");
      return;
    }
    if (is(type)) {
      LOG.atWarn()
          .addKeyValue("file", file)
          .addKeyValue("type", type)
          .log(
              "the SQLite file is on a network file system, which can damage it: move it to a local"
                  + " disk or a block volume, or use PostgreSQL, MariaDB or MySQL");
    }
  }

  /** Whether a type, as in {@code /proc/mounts}, is a network file system. */
  static boolean is(String type) {
    String name = type.toLowerCase(Locale.ROOT);
    return name.startsWith(FUSE)
        ? FUSE_TYPES.contains(name.substring(FUSE.length()))
        : TYPES.contains(name);
  }
}
