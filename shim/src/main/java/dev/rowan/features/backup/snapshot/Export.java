package dev.rowan.features.backup.snapshot;

import dev.rowan.base.command.CommandException;
import dev.rowan.base.command.Progress;
import dev.rowan.base.command.TempFile;
import dev.rowan.base.etcd.Identity;
import dev.rowan.dialects.LogException;
import dev.rowan.dialects.LogRow;
import dev.rowan.dialects.LogScans;
import dev.rowan.dialects.RevisionLog;
import dev.rowan.dialects.endpoint.Endpoint;
import dev.rowan.features.history.HistoryImage;
import dev.rowan.features.history.HistoryRejection;
import dev.rowan.features.history.HistoryStore;
import dev.rowan.features.history.inspect.VisibleText;
import dev.rowan.features.quorum.StoppedStore;
import dev.rowan.proto.rowanpb.Moment;
import dev.rowan.proto.rowanpb.SnapshotScope;
import dev.rowan.store.model.HistoryExclusions;
import dev.rowan.store.model.StoreView;
import dev.rowan.support.Digests;
import dev.rowan.support.FileErrors;
import io.grpc.StatusRuntimeException;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.FileAlreadyExistsException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.security.MessageDigest;
import java.util.function.Consumer;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Exports a stopped store as an etcd snapshot file. For a running server, {@code etcdctl snapshot
 * save} does the same.
 */
public final class Export {
  private static final int BUFFER_BYTES = 1 << 20;

  /**
   * The Raft term that is written to the file. etcd's first term is used, because no running server
   * can supply the current term.
   */
  private static final long TERM = 2;

  private Export() {}

  /**
   * The size of an exported file, its latest revision, and the number of keys at that revision.
   *
   * @param omitted a line that names the keys that the history lacks, or empty
   */
  public record Report(long bytes, long revision, long keys, String omitted) {}

  /**
   * Exports a store. The file is readable only by its owner, and appears under its final name only
   * once it is complete.
   *
   * @param file the file to create, which must not exist yet
   * @param at the point in time to export, without earlier revisions; null to export all revisions
   * @throws CommandException if there is no store, the file exists, or any step fails; in that case
   *     no file is left behind
   */
  public static Report write(Endpoint from, Path file, @Nullable Moment at, Progress progress)
      throws CommandException {
    Path directory = directoryOfNew(file);
    try (StoppedStore store =
        at == null ? StoppedStore.open(from, directory) : StoppedStore.openPast(from)) {
      RevisionLog log = store.log();
      HistoryImage image = at == null ? null : HistoryImage.of(log, at);
      StoreView view = image == null ? HistoryStore.view(log) : image.view();
      Scan scan = image == null ? visitor -> log.scan(Long.MAX_VALUE, visitor) : image::scan;
      SnapshotScope scope = image == null ? null : image.scope();
      var content =
          new Content(
              log.head().clusterId(),
              log.size().bytesInUse(),
              image == null ? view : null,
              scope,
              scan);
      long bytes = write(content, file, row -> progress.at(row.revision(), view.revision()));
      String omitted = scope == null ? "" : omitted(HistoryExclusions.of(scope.getExcluded()));
      return new Report(bytes, view.revision(), view.liveRows().count(), omitted);
    } catch (LogException e) {
      throw new CommandException(String.valueOf(e.getMessage()), e);
    } catch (StatusRuntimeException e) {
      throw new CommandException(HistoryRejection.messageOf(e), e);
    }
  }

  /** Returns a line that names the keys that a history lacks, or an empty string. */
  public static String omitted(HistoryExclusions exclusions) {
    String names =
        Stream.concat(exclusions.excluded().stream(), exclusions.keys().stream())
            .map(name -> VisibleText.of(name.toStringUtf8()))
            .collect(Collectors.joining(", "));
    return names.isEmpty() ? "" : "Omitted, because the history doesn't keep them: " + names + "\n";
  }

  /** Passes a store to a visitor, as {@link LogScans#scan} does. */
  public interface Scan {
    void run(LogScans.ScanVisitor visitor) throws IOException, LogException;
  }

  /**
   * A store to export.
   *
   * @param bytes the approximate size of the store
   * @param view used to skip the rows that a compaction made unreadable and to detect missing rows;
   *     null to keep all rows
   * @param scope null if the content is a whole store
   */
  public record Content(
      long clusterId,
      long bytes,
      @Nullable StoreView view,
      @Nullable SnapshotScope scope,
      Scan scan) {}

  /** Checks that a file doesn't exist yet, and returns its parent directory. */
  public static Path directoryOfNew(Path file) throws CommandException {
    Path directory = file.toAbsolutePath().getParent();
    if (directory == null || Files.exists(file)) {
      throw alreadyExists(file, null);
    }
    return directory;
  }

  /**
   * Exports the given content, and returns the size of the file.
   *
   * @param written called for each row
   */
  public static long write(Content content, Path file, Consumer<LogRow> written)
      throws CommandException {
    Path directory = directoryOfNew(file);
    try (TempFile temp = TempFile.open(directory, 2 * content.bytes())) {
      long cluster = content.clusterId();
      Identity identity = Identity.of(cluster, Identity.memberId(cluster, "default"), TERM);
      SnapshotFile snapshot = new SnapshotFile(temp, content.view(), identity);
      snapshot.setScope(content.scope());
      content.scan().run(new ObservedScan(snapshot, _ -> {}, written));
      snapshot.finish();
      return copyTo(temp.channel(), directory, file);
    } catch (FileAlreadyExistsException e) {
      throw alreadyExists(file, e);
    } catch (LogException e) {
      throw new CommandException(String.valueOf(e.getMessage()), e);
    } catch (IOException e) {
      throw new CommandException("writing " + file + ": " + FileErrors.describe(e), e);
    } catch (UncheckedIOException e) {
      throw new CommandException("writing " + file + ": " + e.getCause(), e);
    }
  }

  private static CommandException alreadyExists(Path file, @Nullable Exception why) {
    return new CommandException(file + " already exists: specify a new file", why);
  }

  /**
   * Copies the temporary file into the target directory, verifies the copy, and then gives the copy
   * its final name.
   */
  private static long copyTo(FileChannel spooled, Path directory, Path file)
      throws IOException, CommandException {
    Path part = Files.createTempFile(directory, "rowan-export-", ".part");
    try {
      try (FileChannel out =
          FileChannel.open(part, StandardOpenOption.READ, StandardOpenOption.WRITE)) {
        copy(spooled, out);
        out.force(true);
        var _ = Checksum.check(out, part.toString(), false);
      }
      Files.createLink(file, part);
      return Files.size(file);
    } finally {
      Files.delete(part);
    }
  }

  /** Copies the content, and appends its SHA-256. */
  private static void copy(FileChannel spooled, FileChannel out) throws IOException {
    MessageDigest sha256 = Digests.sha256();
    ByteBuffer buffer = ByteBuffer.allocateDirect(BUFFER_BYTES);
    long position = 0;
    for (int read = spooled.read(buffer, 0); read >= 0; read = spooled.read(buffer, position)) {
      position += read;
      buffer.flip();
      sha256.update(buffer.duplicate());
      write(out, buffer);
      buffer.clear();
    }
    write(out, ByteBuffer.wrap(sha256.digest()));
  }

  private static void write(FileChannel out, ByteBuffer bytes) throws IOException {
    while (bytes.hasRemaining()) {
      out.write(bytes);
    }
  }
}
