package dev.rowan.support;

import static java.nio.file.attribute.PosixFilePermission.OWNER_EXECUTE;
import static java.nio.file.attribute.PosixFilePermission.OWNER_READ;
import static java.nio.file.attribute.PosixFilePermission.OWNER_WRITE;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.attribute.FileAttribute;
import java.nio.file.attribute.PosixFilePermission;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.Set;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Keeps files that contain values inaccessible to everyone but their owner. */
public final class PrivateFiles {
  private static final Logger LOG = LoggerFactory.getLogger(PrivateFiles.class);

  private static final Set<PosixFilePermission> OWNER =
      Set.of(OWNER_READ, OWNER_WRITE, OWNER_EXECUTE);

  /** The mode of a new file. */
  public static final FileAttribute<?> FILE =
      PosixFilePermissions.asFileAttribute(Set.of(OWNER_READ, OWNER_WRITE));

  /** The mode of a new directory. */
  public static final FileAttribute<?> DIRECTORY = PosixFilePermissions.asFileAttribute(OWNER);

  private PrivateFiles() {}

  /**
   * Removes the permissions of the group and of others from a file or a directory, if it exists. A
   * failure is only logged, because the file may belong to another user who shares it on purpose,
   * or be on a file system without modes.
   */
  public static void restrict(Path file) {
    try {
      Set<PosixFilePermission> mode = Files.getPosixFilePermissions(file);
      if (mode.retainAll(OWNER)) {
        Files.setPosixFilePermissions(file, mode);
      }
    } catch (NoSuchFileException e) {
      LOG.trace("there is no file to restrict");
    } catch (IOException e) {
      warn(e);
    }
  }

  /** Restricts a directory and everything in it, without following links that it contains. */
  public static void restrictTree(Path directory) {
    restrict(directory);
    try (Stream<Path> files = Files.walk(directory.toRealPath())) {
      files.filter(file -> !Files.isSymbolicLink(file)).forEach(PrivateFiles::restrict);
    } catch (IOException e) {
      warn(e);
    } catch (UncheckedIOException e) {
      LOG.debug("a subdirectory cannot be listed, such as a volume's lost+found", e);
    }
  }

  private static void warn(IOException e) {
    LOG.atWarn()
        .addKeyValue("error", FileErrors.describe(e))
        .log("other users may be able to read the store; make Rowan's user the owner of its files");
  }
}
