package dev.rowan.features.backup.prefix;

import static java.util.Objects.requireNonNull;

import com.google.protobuf.ByteString;
import dev.rowan.base.command.CommandException;
import dev.rowan.base.command.Progress;
import dev.rowan.base.command.TempFile;
import dev.rowan.base.etcd.KeyRange;
import dev.rowan.dialects.Head;
import dev.rowan.dialects.LogException;
import dev.rowan.dialects.LogRow;
import dev.rowan.dialects.LogScans;
import dev.rowan.dialects.MetaRow;
import dev.rowan.dialects.MetaRows;
import dev.rowan.dialects.RowId;
import dev.rowan.dialects.endpoint.Endpoint;
import dev.rowan.dialects.spool.SortedRows;
import dev.rowan.features.backup.snapshot.Export;
import dev.rowan.features.backup.transfer.RangeImport;
import dev.rowan.features.history.HistoryImage;
import dev.rowan.features.history.inspect.ServedHistory;
import dev.rowan.features.history.inspect.VisibleText;
import dev.rowan.net.client.LiveEtcd;
import dev.rowan.net.client.RangePages;
import dev.rowan.proto.mvccpb.KeyValue;
import dev.rowan.proto.rowanpb.ExcludedKeys;
import dev.rowan.proto.rowanpb.HistoryRangeRequest;
import dev.rowan.proto.rowanpb.HistoryRangeResponse;
import dev.rowan.proto.rowanpb.HistoryRow;
import dev.rowan.proto.rowanpb.Moment;
import dev.rowan.proto.rowanpb.SnapshotScope;
import dev.rowan.proto.rowanpb.ValueForm;
import dev.rowan.store.model.HistoryExclusions;
import dev.rowan.store.model.LeaseRows;
import io.grpc.StatusRuntimeException;
import java.io.IOException;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/** The keys under a prefix at one revision, kept in a temporary file. Not thread-safe. */
final class PrefixImage implements AutoCloseable {
  private final ByteString prefix;
  private final SortedRows rows;
  private final Map<Long, Long> leaseSeconds = new HashMap<>();
  private long bytes;
  private long checkedBytes;
  private long revision;

  /** Set if the keys come from a history, which says nothing about the keys that it excludes. */
  private @Nullable HistoryExclusions exclusions;

  /** The server that knows the TTLs of the leases, if the keys come from one. */
  private @Nullable LiveEtcd server;

  /** Adds the keys to an image. */
  interface Loader {
    void fill(PrefixImage image) throws CommandException, LogException;
  }

  private PrefixImage(ByteString prefix, SortedRows rows) {
    this.prefix = prefix;
    this.rows = rows;
  }

  static PrefixImage load(ByteString prefix, Loader loader) throws CommandException, LogException {
    PrefixImage image = new PrefixImage(prefix, SortedRows.create(Endpoint.TEMPORARY));
    try {
      loader.fill(image);
      return image;
    } catch (CommandException | LogException | RuntimeException e) {
      image.close();
      throw e;
    }
  }

  /** Adds a server's current keys. */
  void addCurrent(LiveEtcd from, Progress progress) throws CommandException, LogException {
    try {
      RangePages keys = new RangePages(from, prefix, true, progress);
      for (KeyValue kv = keys.next(); kv != null; kv = keys.next()) {
        apply(kv);
      }
      revision = keys.revision();
      server = from;
    } catch (StatusRuntimeException e) {
      throw from.failed("reading " + name(), e);
    }
  }

  /** Adds a server's keys as they were at a point in time. */
  void addPast(ServedHistory from, Moment at) throws CommandException, LogException {
    HistoryRangeRequest.Builder request =
        HistoryRangeRequest.newBuilder()
            .setKey(prefix)
            .setRangeEnd(KeyRange.endOf(prefix))
            .setAt(at)
            .setForm(ValueForm.RAW)
            .setShowSecrets(true);
    HistoryRangeResponse page;
    do {
      page = from.range(request.build());
      if (!page.hasExcluded()) {
        throw new CommandException(
            from.server() + " doesn't say which keys its history lacks: upgrade that server");
      }
      exclude(page.getExcluded());
      for (HistoryRow row : page.getRowsList()) {
        apply(row.getKv());
      }
      revision = page.getAt().getRevision();
      request.setAt(Moment.newBuilder().setRevision(revision)).setKey(page.getNextKey());
    } while (page.getMore());
    server = from.server();
  }

  private void apply(KeyValue kv) throws LogException {
    apply(row(kv));
  }

  static LogRow row(KeyValue kv) {
    return RangeImport.row(RowId.first(kv.getModRevision()), kv);
  }

  /** Applies a change, unless its key is outside the image. */
  void apply(LogRow row) throws LogException {
    if (row.key().startsWith(prefix) && covers(row.key())) {
      rows.apply(row);
      bytes += row.key().size() + row.value().size();
      checkSpace();
    }
  }

  /** Leaves room for a database on the same disk. */
  private void checkSpace() throws LogException {
    if (bytes - checkedBytes >= 1 << 20) {
      checkedBytes = bytes;
      try {
        TempFile.checkSpace(Endpoint.TEMPORARY, 0);
      } catch (IOException e) {
        throw new LogException.Unavailable(
            e.getMessage() + ". TMPDIR selects another directory", e);
      }
    }
  }

  /** Notes the TTL of a lease, and ignores other meta rows. */
  void apply(MetaRow row) {
    LeaseRows.collectTtl(row, leaseSeconds);
  }

  void exclude(ExcludedKeys excluded) {
    exclusions = HistoryExclusions.of(excluded);
  }

  void setRevision(long revision) {
    this.revision = revision;
  }

  long revision() {
    return revision;
  }

  ByteString prefix() {
    return prefix;
  }

  String name() {
    return VisibleText.of(prefix.toStringUtf8());
  }

  SortedRows rows() {
    return rows;
  }

  /** Returns whether the image knows the state of a key under its prefix. */
  boolean covers(ByteString key) {
    return exclusions == null || exclusions.retains(key.toByteArray());
  }

  /** Returns a line that names the keys whose state is unknown, if there may be any. */
  String omitted() {
    return exclusions == null
        ? ""
        : Export.omitted(exclusions.overlapping(KeyRange.withPrefix(prefix)));
  }

  /** Returns the TTL of a lease, which is one minute if the lease no longer exists. */
  long leaseSeconds(long lease) throws CommandException {
    LiveEtcd from = server;
    try {
      long seconds =
          from == null ? leaseSeconds.getOrDefault(lease, 0L) : from.grantedSeconds(lease);
      return seconds > 0 ? seconds : HistoryImage.LEASE_SECONDS;
    } catch (StatusRuntimeException e) {
      throw requireNonNull(from).failed("reading a lease", e);
    }
  }

  /** Writes a new snapshot file that is compacted at the image's revision, and returns its size. */
  long export(Path file) throws CommandException, LogException {
    SnapshotScope.Builder scope =
        SnapshotScope.newBuilder().setRevision(revision).setPrefix(prefix);
    if (exclusions != null) {
      scope.setExcluded(exclusions.message());
    }
    MetaRows leases = leases();
    Head head = new Head(Head.BULK_LOADED_POSITION, revision, revision, 0, 1);
    Export.Scan scan =
        visitor -> {
          var _ = visitor.head(head);
          leases.all().forEach(visitor::meta);
          visitRows(visitor);
        };
    return Export.write(
        new Export.Content(head.clusterId(), bytes, null, scope.build(), scan), file, _ -> {});
  }

  private MetaRows leases() throws CommandException, LogException {
    MetaRows leases = new MetaRows();
    SortedRows.Cursor cursor = rows.byId();
    for (LogRow row = cursor.next(); row != null; row = cursor.next()) {
      long lease = row.leaseId();
      if (lease != 0 && leases.find(LeaseRows.BUCKET, LeaseRows.id(lease)) == null) {
        ByteString blob = LeaseRows.blob(lease, leaseSeconds(lease));
        leases.apply(new MetaRow(LeaseRows.BUCKET, LeaseRows.id(lease), blob));
      }
    }
    return leases;
  }

  /** Numbers the keys that share a revision, because a server doesn't report their order. */
  private void visitRows(LogScans.ScanVisitor visitor) throws LogException {
    long id = 0;
    SortedRows.Cursor cursor = rows.byId();
    for (LogRow row = cursor.next(); row != null; row = cursor.next()) {
      id = Math.max(id + 1, RowId.first(row.revision()));
      visitor.row(
          new LogRow(
              id, row.key(), row.value(), row.createRevision(), row.version(), row.leaseId()));
    }
  }

  @Override
  public void close() {
    rows.close();
  }
}
