package dev.rowan.features.backup.bucket;

import com.google.common.io.ByteSource;
import dev.rowan.proto.rowanpb.Entry;
import dev.rowan.support.DurableFiles;
import dev.rowan.support.FileErrors;
import dev.rowan.support.PrivateFiles;
import java.io.IOException;
import java.io.InputStream;
import java.nio.channels.Channels;
import java.nio.channels.FileChannel;
import java.nio.file.DirectoryIteratorException;
import java.nio.file.DirectoryNotEmptyException;
import java.nio.file.DirectoryStream;
import java.nio.file.FileAlreadyExistsException;
import java.nio.file.FileSystemException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.StandardOpenOption;
import java.nio.file.attribute.BasicFileAttributes;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * A bucket that is stored in a directory, with files that only their owner can read. If the
 * directory is missing, every call fails, because an unmounted disk must not be mistaken for an
 * empty archive.
 */
final class DirectoryBucket implements Bucket {
  private static final String UPLOAD = "rowan-upload-";
  private static final String PART = ".part";
  private static final String DEVICE = "unix:dev";

  /**
   * The number of bytes written between two syncs. Syncing more at a time would delay commits on
   * the same disk.
   */
  private static final long UNSYNCED_BYTES = 4L << 20;

  private final Path root;

  DirectoryBucket(Path root) {
    this.root = root;
  }

  @Override
  public void prepare() throws BucketException {
    try {
      if (!Files.isDirectory(root)) {
        Files.createDirectories(root, PrivateFiles.DIRECTORY);
      }
    } catch (IOException e) {
      throw new BucketException("cannot create the directory " + root + ": " + reason(e), e);
    }
  }

  @Override
  public void put(String name, ByteSource content) throws BucketException {
    write(name, content, (part, file) -> Files.move(part, file, StandardCopyOption.ATOMIC_MOVE));
  }

  @Override
  public void putIfAbsent(String name, ByteSource content) throws BucketException {
    write(name, content, DirectoryBucket::link);
  }

  private static void link(Path part, Path file) throws IOException {
    try {
      Files.createLink(file, part);
    } catch (FileAlreadyExistsException e) {
      // Another writer created the file first.
    } catch (FileSystemException | UnsupportedOperationException e) {
      // Some file systems don't support hard links, so the file is moved instead.
      if (Files.notExists(file)) {
        Files.move(part, file);
      }
    }
  }

  /** Publishes a completed temporary file under its final name. */
  private interface Naming {
    void name(Path part, Path file) throws IOException;
  }

  private void write(String name, ByteSource content, Naming naming) throws BucketException {
    Path directory = directoryOf(name);
    try {
      if (!directory.equals(root) && Files.notExists(directory)) {
        createDirectory(directory);
      }
      Path part = Files.createTempFile(directory, UPLOAD, PART);
      try {
        copy(content, part);
        naming.name(part, root.resolve(name));
      } finally {
        Files.deleteIfExists(part);
      }
      DurableFiles.syncDirectory(directory);
    } catch (IOException e) {
      throw failure("write", name, e);
    }
  }

  private void createDirectory(Path directory) throws IOException {
    Path parent = Objects.requireNonNull(directory.getParent());
    if (parent.startsWith(root) && !parent.equals(root) && !Files.isDirectory(parent)) {
      createDirectory(parent);
    }
    try {
      Files.createDirectory(directory, PrivateFiles.DIRECTORY);
    } catch (FileAlreadyExistsException e) {
      // Another writer created the directory first.
    }
    DurableFiles.syncDirectory(parent);
  }

  private static void copy(ByteSource content, Path part) throws IOException {
    try (FileChannel out = FileChannel.open(part, StandardOpenOption.WRITE)) {
      for (long from = 0; from < content.size(); from += UNSYNCED_BYTES) {
        content.slice(from, UNSYNCED_BYTES).copyTo(Channels.newOutputStream(out));
        out.force(false);
      }
    }
  }

  private Path directoryOf(String name) {
    return root.resolve(name.substring(0, name.lastIndexOf('/') + 1));
  }

  @Override
  public String mountPoint() throws BucketException {
    try {
      Path mount = root.toRealPath();
      Object device = Files.getAttribute(mount, DEVICE);
      for (Path above = mount.getParent();
          above != null && Files.getAttribute(above, DEVICE).equals(device);
          above = above.getParent()) {
        mount = above;
      }
      return mount.toString();
    } catch (IOException e) {
      throw failure("read", "", e);
    }
  }

  @Override
  public @Nullable InputStream get(String name, long from) throws BucketException {
    try {
      return Channels.newInputStream(FileChannel.open(root.resolve(name)).position(from));
    } catch (IOException e) {
      if (isAbsent(e)) {
        return null;
      }
      throw failure("read", name, e);
    }
  }

  private boolean isAbsent(IOException e) {
    return e instanceof NoSuchFileException && Files.isDirectory(root);
  }

  @Override
  public List<Entry> list(String directory) throws BucketException {
    List<Entry> entries = new ArrayList<>();
    try (DirectoryStream<Path> files = Files.newDirectoryStream(root.resolve(directory))) {
      for (Path file : files) {
        add(file, entries);
      }
    } catch (DirectoryIteratorException e) {
      throw failure("list", directory, e.getCause());
    } catch (IOException e) {
      if (!isAbsent(e)) {
        throw failure("list", directory, e);
      }
    }
    return entries;
  }

  private static void add(Path file, List<Entry> entries) throws IOException {
    try {
      BasicFileAttributes found = Files.readAttributes(file, BasicFileAttributes.class);
      entries.add(new Entry(file.getFileName() + (found.isDirectory() ? "/" : ""), found.size()));
    } catch (NoSuchFileException e) {
      // The file was renamed or deleted after it was listed.
    }
  }

  @Override
  public void delete(String name) throws BucketException {
    try {
      Files.deleteIfExists(root.resolve(name));
      deleteIfEmpty(directoryOf(name));
    } catch (IOException e) {
      throw failure("delete", name, e);
    }
  }

  private void deleteIfEmpty(Path directory) throws IOException {
    try {
      for (Path each = directory;
          each != null && each.startsWith(root) && !each.equals(root);
          each = each.getParent()) {
        Files.deleteIfExists(each);
      }
    } catch (DirectoryNotEmptyException e) {
      // The directory is kept because it still contains other files.
    }
  }

  @Override
  public void abortUploads(String directory) throws BucketException {
    for (Entry entry : list(directory)) {
      if (entry.name().startsWith(UPLOAD) && entry.name().endsWith(PART)) {
        delete(directory + entry.name());
      }
    }
    try {
      deleteIfEmpty(root.resolve(directory));
    } catch (IOException e) {
      throw failure("delete", directory, e);
    }
  }

  private BucketException failure(String action, String name, @Nullable IOException e) {
    if (e instanceof NoSuchFileException && !Files.exists(root)) {
      return new BucketException(
          "there is no folder "
              + root
              + ": check its name, and that its disk is mounted. A new archive needs an empty directory",
          e);
    }
    return new BucketException("cannot " + action + " " + root.resolve(name) + ": " + reason(e), e);
  }

  private static String reason(@Nullable IOException e) {
    return e == null ? "unknown error" : FileErrors.reason(e);
  }

  @Override
  public void close() {}
}
