package dev.rowan.harness;

import static org.awaitility.Awaitility.await;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.FileStore;
import java.nio.file.Files;
import java.nio.file.Path;
import org.awaitility.core.ConditionFactory;

/**
 * A file system of a few megabytes. A ballast file occupies part of it until {@link #makeRoom} is
 * called.
 */
public record SmallDisk(Path directory) implements AutoCloseable {
  private static final int SQLITE_MEGABYTES = 24;
  private static final int BALLAST_BYTES = 12 << 20;

  /** Mounts a half-full disk for a SQLite file. */
  public static SmallDisk mount() {
    SmallDisk disk = mount(SQLITE_MEGABYTES);
    disk.fill(BALLAST_BYTES);
    return disk;
  }

  /**
   * Mounts an empty disk. Aborts the calling test if the current user isn't allowed to mount file
   * systems.
   */
  public static SmallDisk mount(int megabytes) {
    try {
      Path directory = Files.createTempDirectory("rowan-small-disk-");
      String size = "size=" + megabytes + "m";
      Exec mount = Exec.run("mount", "-t", "tmpfs", "-o", size, "rowan", directory.toString());
      if (mount.failed()) {
        Files.delete(directory);
        throw RequiredPrograms.missing(
            "only root on Linux may mount a small disk: " + mount.output());
      }
      return new SmallDisk(directory);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  /**
   * Fills the disk, leaving the given number of bytes free. Other processes may use that space
   * concurrently.
   */
  public void fillAllBut(long bytes) {
    fill(Math.max(0, usable() - bytes));
  }

  private void fill(long bytes) {
    try {
      Files.write(ballast(), new byte[Math.toIntExact(bytes)]);
    } catch (IOException e) {
      if (usable() > 0) {
        throw new UncheckedIOException(e);
      }
    }
  }

  /** Returns the number of free bytes. */
  public long usable() {
    try {
      return Files.getFileStore(directory).getUsableSpace();
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  /** Shrinks the disk to the space in use, so that even a large disk becomes full immediately. */
  public void shrinkToFit() {
    retry()
        .until(() -> {
          FileStore store = Files.getFileStore(directory);
          // The remount is retried, because the kernel refuses it if a file has grown since the
          // disk usage was measured.
          return remount(Math.max(1, store.getTotalSpace() - store.getUnallocatedSpace()));
        });
  }

  public void resize(int megabytes) {
    retry().until(() -> remount((long) megabytes << 20));
  }

  /** By default, Awaitility would rethrow the uncaught exceptions of tests that run in parallel. */
  private static ConditionFactory retry() {
    return await().dontCatchUncaughtExceptions();
  }

  private boolean remount(long bytes) throws IOException {
    return !Exec.run("mount", "-o", "remount,size=" + bytes, directory.toString()).failed();
  }

  /** Deletes the ballast file. */
  public void makeRoom() {
    try {
      Files.delete(ballast());
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  private Path ballast() {
    return directory.resolve("ballast");
  }

  @Override
  public void close() {
    try {
      Exec.output("umount", "--lazy", directory.toString());
      Files.delete(directory);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  /** Leaves room for data, but for no further file. */
  public void exhaustInodes() {
    String used = Exec.output("df", "--output=iused", directory.toString()).replaceAll("\\D", "");
    Exec.output("mount", "-o", "remount,nr_inodes=" + used, directory.toString());
  }
}
