package dev.rowan.features.backup.prefix;

import static java.util.Objects.requireNonNull;

import com.google.protobuf.ByteString;
import dev.rowan.base.command.CommandException;
import dev.rowan.base.command.Progress;
import dev.rowan.dialects.KineSummary;
import dev.rowan.dialects.KineTable;
import dev.rowan.dialects.LogException;
import dev.rowan.dialects.endpoint.Endpoint;
import dev.rowan.features.backup.archive.ArchiveRestore;
import dev.rowan.features.backup.snapshot.Export;
import dev.rowan.features.backup.snapshot.SnapshotReader;
import dev.rowan.features.backup.transfer.KineImport;
import dev.rowan.features.backup.transfer.KineLeases;
import dev.rowan.features.history.inspect.ServedHistory;
import dev.rowan.features.history.inspect.VisibleText;
import dev.rowan.proto.rowanpb.Moment;
import dev.rowan.proto.rowanpb.SnapshotScope;
import java.nio.file.Path;
import org.jspecify.annotations.Nullable;

/** Reads a {@link PrefixSource}, and refuses one that is empty or incomplete. Not thread-safe. */
public final class OpenSource implements AutoCloseable {
  private final PrefixSource source;
  private final Progress progress;
  private @Nullable ServedHistory server;

  OpenSource(PrefixSource source, Progress progress) {
    this.source = source;
    this.progress = progress;
  }

  /** Writes the keys under a prefix to a new snapshot file, and describes the result. */
  public static String export(PrefixSource source, ByteString prefix, Path file, Progress progress)
      throws CommandException {
    var _ = Export.directoryOfNew(file);
    try (OpenSource open = new OpenSource(source, progress);
        PrefixImage image = open.read(prefix)) {
      return "exported %s to %s: %s bytes, revision %s, %s keys\n"
              .formatted(
                  image.name(), file, image.export(file), image.revision(), image.rows().count())
          + image.omitted();
    } catch (LogException e) {
      throw new CommandException(String.valueOf(e.getMessage()), e);
    }
  }

  /** Reads the keys. The image may use this source until it is closed. */
  PrefixImage read(ByteString prefix) throws CommandException, LogException {
    return PrefixImage.load(
        prefix,
        image -> {
          switch (source) {
            case PrefixSource.Server from -> read(from, image);
            case PrefixSource.Archive from -> read(from, image);
            case PrefixSource.Snapshot from -> read(from, image);
            case PrefixSource.Kine from -> read(from, image);
          }
          if (image.rows().count() == 0) {
            throw new CommandException(
                "the source has no keys under %s at its revision %s: check the prefix"
                    .formatted(image.name(), image.revision()));
          }
        });
  }

  private void read(PrefixSource.Server from, PrefixImage image)
      throws CommandException, LogException {
    server = ServedHistory.open(from.servers());
    Moment at = from.at();
    if (at == null) {
      image.addCurrent(server.server(), progress);
    } else {
      image.addPast(server, at);
    }
  }

  private void read(PrefixSource.Archive from, PrefixImage image) throws CommandException {
    Moment at = from.at();
    image.setRevision(
        ArchiveRestore.read(
            from.config(),
            at,
            Endpoint.TEMPORARY,
            progress.firstHalf(),
            (archived, _, warning) -> {
              long revision = archived.head().revision();
              if (!warning.isEmpty() && (at == null || at.getRevision() == 0)) {
                throw new CommandException(
                    "the archive may be incomplete: %s. To use its revision %s, specify --at %2$s"
                        .formatted(warning.strip(), revision));
              }
              archived.meta().forEach(image::apply);
              archived.rows(image::apply, progress.secondHalf());
              return revision;
            }));
  }

  private static void read(PrefixSource.Snapshot from, PrefixImage image)
      throws CommandException, LogException {
    SnapshotReader.read(
        from.file(),
        snapshot -> {
          snapshot.meta(image::apply);
          image.setRevision(snapshot.rows(image::apply));
          SnapshotScope scope = snapshot.scope(image.revision());
          if (!image.prefix().startsWith(scope.getPrefix())) {
            throw new CommandException(
                "%s covers only %s, not %s. To read that prefix, specify it in --from-prefix"
                    .formatted(
                        from.file(),
                        VisibleText.of(scope.getPrefix().toStringUtf8()),
                        image.name()));
          }
          if (scope.hasExcluded()) {
            image.exclude(scope.getExcluded());
          }
        });
  }

  private void read(PrefixSource.Kine from, PrefixImage image)
      throws CommandException, LogException {
    KineImport.rejectReplaced(from.database());
    var leases = new KineLeases();
    try (KineTable table = from.database().openKine()) {
      table.rows(row -> {
        image.apply(leases.attach(row));
        progress.at(row.revision(), table.revision());
      });
      image.setRevision(table.revision());
    }
    leases.rows().forEach(image::apply);
  }

  /** Returns whether the source is a present state that a client has changed since it was read. */
  boolean hasChangedSince(PrefixImage image) throws CommandException, LogException {
    return switch (source) {
      case PrefixSource.Server from ->
          from.at() == null && KeyPair.firstWritten(requireNonNull(server).server(), image) != null;
      case PrefixSource.Kine from -> {
        KineSummary now = from.database().findKine();
        yield now != null && now.newestPut() > image.revision();
      }
      case PrefixSource.Archive _, PrefixSource.Snapshot _ -> false;
    };
  }

  /** Returns whether {@code --at} selects this source's state. */
  boolean isPast() {
    return source instanceof PrefixSource.Archive
        || (source instanceof PrefixSource.Server from && from.at() != null);
  }

  @Override
  public void close() {
    if (server != null) {
      server.close();
    }
  }
}
