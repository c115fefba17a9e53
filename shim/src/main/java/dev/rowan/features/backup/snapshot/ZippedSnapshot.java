package dev.rowan.features.backup.snapshot;

import dev.rowan.base.command.CommandException;
import dev.rowan.base.command.TempFile;
import java.io.EOFException;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;
import java.util.zip.CRC32;
import java.util.zip.CheckedInputStream;
import java.util.zip.ZipEntry;
import java.util.zip.ZipException;
import java.util.zip.ZipFile;

/**
 * A ZIP archive that contains one snapshot, as written by K3s with {@code
 * --etcd-snapshot-compress}.
 */
final class ZippedSnapshot {
  private static final byte[] MAGIC = {'P', 'K', 3, 4};

  private ZippedSnapshot() {}

  static boolean isAt(Path file) throws IOException {
    try (InputStream in = Files.newInputStream(file)) {
      return Arrays.equals(in.readNBytes(MAGIC.length), MAGIC);
    }
  }

  /**
   * Unpacks the snapshot into a temporary file on the same disk as the given directory, which
   * doesn't have to exist.
   */
  static TempFile unpack(Path file, Path directory) throws IOException, CommandException {
    try (var zip = new ZipFile(file.toFile())) {
      // The macOS Finder adds metadata files under __MACOSX.
      List<? extends ZipEntry> files =
          zip.stream()
              .filter(entry -> !entry.isDirectory() && !entry.getName().startsWith("__MACOSX/"))
              .toList();
      if (files.size() != 1) {
        throw new CommandException(
            "%s is a ZIP archive with %s files: unpack it, and specify the snapshot file"
                .formatted(file, files.size()));
      }
      return unpack(zip, files.getFirst(), TempFile.nearestExistingDirectory(directory));
    } catch (ZipException | EOFException e) {
      throw new CommandException(
          file + " is a ZIP archive that is truncated or damaged: " + e.getMessage(), e);
    }
  }

  private static TempFile unpack(ZipFile zip, ZipEntry entry, Path directory) throws IOException {
    TempFile temp = TempFile.open(directory, Math.max(0, entry.getSize()));
    // Verify the CRC here, because ZipFile doesn't, and --skip-hash-check disables the snapshot's
    // own checksum.
    try (var in = new CheckedInputStream(zip.getInputStream(entry), new CRC32())) {
      in.transferTo(temp.appending());
      if (in.getChecksum().getValue() != entry.getCrc()) {
        throw new ZipException("the checksum of " + entry.getName() + " is wrong");
      }
      return temp;
    } catch (IOException e) {
      temp.close();
      throw e;
    }
  }
}
