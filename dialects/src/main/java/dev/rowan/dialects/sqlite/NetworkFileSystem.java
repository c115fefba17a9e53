package dev.rowan.dialects.sqlite;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Locale;
import java.util.Set;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Warns about network file systems, which can damage SQLite files: locks and shared memory don't
 * always work on them, and a second host may write to the same file.
 */
final class NetworkFileSystem {
  private static final Logger LOG = LoggerFactory.getLogger(NetworkFileSystem.class);

  /** The types of network file systems, as the kernel names them. */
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

  /** The subtypes of FUSE file systems that access remote files, as the kernel names them. */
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
   * @param file the file to check, which need not exist as long as its directory does
   */
  static void warnIfRemote(Path file) {
    String type;
    try {
      type = Files.getFileStore(file.resolveSibling("")).type();
    } catch (IOException e) {
      // The lookup fails if the process can't see the mount points, for example in a chroot.
      LOG.atDebug().setCause(e).log("cannot determine the type of the file system");
      return;
    }
    if (isNetworkType(type)) {
      LOG.atWarn()
          .addKeyValue("file", file)
          .addKeyValue("type", type)
          .log(
              "the SQLite file is on a network file system, which can damage it: move it to a local"
                  + " disk or a block volume, or use PostgreSQL, MariaDB or MySQL");
    }
  }

  /**
   * Returns whether a file system type, as listed in {@code /proc/mounts}, is a network file
   * system.
   */
  static boolean isNetworkType(String type) {
    String name = type.toLowerCase(Locale.ROOT);
    return name.startsWith(FUSE)
        ? FUSE_TYPES.contains(name.substring(FUSE.length()))
        : TYPES.contains(name);
  }
}
