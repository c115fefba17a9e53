package dev.rowan.support;

import static java.nio.file.StandardOpenOption.CREATE_NEW;
import static java.nio.file.StandardOpenOption.DELETE_ON_CLOSE;
import static java.nio.file.StandardOpenOption.WRITE;

import java.io.File;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.AccessDeniedException;
import java.nio.file.DirectoryNotEmptyException;
import java.nio.file.FileAlreadyExistsException;
import java.nio.file.FileSystemException;
import java.nio.file.NoSuchFileException;
import java.nio.file.NotDirectoryException;
import java.nio.file.Path;
import java.util.UUID;
import org.jspecify.annotations.Nullable;

/** Describes failed file operations for operators. Java's messages often contain only the path. */
public final class FileErrors {
  /** A full disk may still report this much free space. */
  private static final long FULL_BYTES_MAX = 1 << 20;

  private static final int PROBE_STEP_BYTES = 1 << 20;

  private FileErrors() {}

  /** Returns the affected path, if it is known, and the reason. */
  public static String describe(IOException e) {
    return e instanceof FileSystemException failure && failure.getFile() != null
        ? failure.getFile() + ": " + reason(e)
        : reason(e);
  }

  /** Returns the reason alone, for a message that already names the file. */
  public static String reason(IOException e) {
    return switch (e) {
      case FileSystemException failure when lacksInodes(failure) ->
          failure.getReason() + ", although it has free bytes: it has run out of inodes";
      case FileSystemException failure when failure.getReason() != null -> failure.getReason();
      case NoSuchFileException _ -> "no such file or directory";
      case AccessDeniedException _ -> "permission denied";
      case FileAlreadyExistsException _ -> "a file with this name already exists";
      case NotDirectoryException _ -> "not a directory";
      case DirectoryNotEmptyException _ -> "the directory is not empty";
      default -> e.getMessage() == null ? e.toString() : e.getMessage();
    };
  }

  /** Returns whether a file couldn't be created for lack of space on a disk that has space. */
  private static boolean lacksInodes(FileSystemException e) {
    File directory =
        e.getFile() == null ? null : new File(e.getFile()).getAbsoluteFile().getParentFile();
    return "No space left on device".equals(e.getReason())
        && directory != null
        && directory.getUsableSpace() > FULL_BYTES_MAX;
  }

  /**
   * Writes a temporary file next to the given one, and returns the reason if that fails. This finds
   * the cause of a library's error that omits it.
   */
  public static @Nullable String probe(Path neighbour, int bytes) {
    Path file = neighbour.resolveSibling(neighbour.getFileName() + ".probe-" + UUID.randomUUID());
    try (FileChannel channel = FileChannel.open(file, CREATE_NEW, WRITE, DELETE_ON_CLOSE)) {
      while (channel.size() < bytes) {
        channel.write(ByteBuffer.allocate(PROBE_STEP_BYTES));
      }
      return null;
    } catch (IOException e) {
      return reason(e);
    }
  }
}
