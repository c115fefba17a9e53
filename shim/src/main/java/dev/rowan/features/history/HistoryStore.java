package dev.rowan.features.history;

import com.google.protobuf.ByteString;
import dev.rowan.base.etcd.EtcdError;
import dev.rowan.base.etcd.KeyRange;
import dev.rowan.base.memory.Account;
import dev.rowan.base.memory.MemoryPool;
import dev.rowan.dialects.History;
import dev.rowan.dialects.LogException;
import dev.rowan.dialects.MetaRow;
import dev.rowan.dialects.MetaRows;
import dev.rowan.dialects.RevisionLog;
import dev.rowan.dialects.RowId;
import dev.rowan.proto.rowanpb.CopyGap;
import dev.rowan.proto.rowanpb.HistoryActivityRequest;
import dev.rowan.proto.rowanpb.HistoryActivityResponse;
import dev.rowan.proto.rowanpb.HistoryChangesRequest;
import dev.rowan.proto.rowanpb.HistoryChangesResponse;
import dev.rowan.proto.rowanpb.HistoryManifestsRequest;
import dev.rowan.proto.rowanpb.HistoryRangeRequest;
import dev.rowan.proto.rowanpb.HistoryRangeResponse;
import dev.rowan.proto.rowanpb.HistoryRow;
import dev.rowan.proto.rowanpb.KeyFilter;
import dev.rowan.proto.rowanpb.Moment;
import dev.rowan.store.apply.ValueCache;
import dev.rowan.store.host.Clock;
import dev.rowan.store.index.IndexLoader;
import dev.rowan.store.index.KeyIndex;
import dev.rowan.store.index.KeyIndexView;
import dev.rowan.store.model.HistoryConfig;
import dev.rowan.store.model.MirrorRows;
import dev.rowan.store.model.StoreView;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.function.Predicate;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Reads a store's history: its state at a point in time, and the changes between two points in
 * time. Responses are returned without a header. Blocks on the database. Thread-safe.
 */
public final class HistoryStore {
  /** The value cache is small because a CLI command reads most values only once. */
  private static final long CACHE_BYTES = 1 << 20;

  /** The maximum number of rows in one response. */
  static final int ROWS_MAX = 500;

  /** The maximum number of attempts for a read that races with the deletion of its rows. */
  private static final int ATTEMPTS_MAX = 10;

  /**
   * The time limit for finding rows that match a filter. After that, the client must send another
   * request to continue, and each request scans the whole index again.
   */
  private static final Duration SEARCH_MAX = Duration.ofMillis(250);

  /**
   * The maximum number of prefixes that a filter may exclude, because a search compares each prefix
   * with every key.
   */
  private static final int PREFIXES_MAX = 16;

  /** The default for a request that doesn't specify a point in time. */
  private static final Moment NOW = Moment.getDefaultInstance();

  private volatile KeyIndex index;
  private volatile Supplier<List<CopyGap>> gaps = List::of;
  private volatile Completeness completeness = () -> {};

  /** The log from which to reload the index, or null if a server keeps the index up to date. */
  private final @Nullable RevisionLog reloadFrom;

  private final HistoryRows rows;
  private final RevisionTimes moments;
  private final StateReader states;
  private final ChangeReader changes;
  private final RowFormatter forms;
  private final DecodeLock decoding = new DecodeLock();
  private final MemoryPool memory;

  /**
   * Opens the history of a store.
   *
   * @param index the key index, which a server keeps up to date
   * @param config null if pruning doesn't move rows into the history
   */
  public HistoryStore(
      RevisionLog log,
      KeyIndex index,
      ValueCache values,
      @Nullable HistoryConfig config,
      MemoryPool memory,
      Clock clock) {
    this(log, index, values, config, memory, clock, null);
  }

  private HistoryStore(
      RevisionLog log,
      KeyIndex index,
      ValueCache values,
      @Nullable HistoryConfig config,
      MemoryPool memory,
      Clock clock,
      @Nullable RevisionLog reloadFrom) {
    this.memory = memory;
    this.index = index;
    this.reloadFrom = reloadFrom;
    this.rows = new HistoryRows(log, values);
    this.moments = new RevisionTimes(log, config, clock);
    this.states = new StateReader(log, rows);
    this.changes = new ChangeReader(log, rows);
    this.forms = new RowFormatter(rows, decoding);
  }

  /**
   * Opens the history of a store, and loads its keys. Servers may be using the store concurrently.
   */
  public static HistoryStore of(RevisionLog log) throws LogException {
    var store =
        new HistoryStore(
            log,
            IndexLoader.load(log),
            new ValueCache(log, CACHE_BYTES),
            null,
            MemoryPool.ofProcess(),
            Clock.SYSTEM,
            log);
    MetaRow row = MetaRows.read(log).find(MirrorRows.BUCKET, MirrorRows.GAPS);
    List<CopyGap> gaps = MirrorRows.gaps(row == null ? null : row.blob());
    store.markGaps(() -> gaps);
    return store;
  }

  /** Sets the supplier of the revision ranges that a mirror has missed. */
  public void markGaps(Supplier<List<CopyGap>> known) {
    gaps = known;
  }

  /** Waits until every row is in either the index or the history. */
  public interface Completeness {
    void await() throws LogException;
  }

  public void awaitBeforeReads(Completeness awaited) {
    completeness = awaited;
  }

  /**
   * Returns the ranges of revisions that a mirror missed and that overlap ({@code after}, {@code
   * through}].
   */
  private List<CopyGap> gapsBetween(long after, long through) {
    return gaps.get().stream()
        .filter(gap -> gap.getAfterRevision() + 1 < gap.getUntilRevision())
        .filter(gap -> gap.getAfterRevision() < through && after + 1 < gap.getUntilRevision())
        .toList();
  }

  /** Loads the key index of a log that no server is using, and returns a view of it. */
  public static StoreView view(RevisionLog log) throws LogException {
    return IndexLoader.load(log).view();
  }

  HistoryRows rows() {
    return rows;
  }

  long manifestBytesMax() {
    return memory.max(Account.DOCUMENTS);
  }

  DecodeLock decoding() {
    return decoding;
  }

  /** Resolves a point in time to a revision. */
  long revision(Moment at) throws LogException {
    return attempt(view -> moments.revision(at, view));
  }

  private interface Attempt<R> {
    R read(KeyIndexView view) throws LogException, HistoryRows.RowDeletedException;
  }

  private <R> R attempt(Attempt<R> read) throws LogException {
    completeness.await();
    for (int attempt = 1; ; attempt++) {
      try {
        return read.read(index.view());
      } catch (HistoryRows.RowDeletedException e) {
        if (attempt == ATTEMPTS_MAX) {
          throw EtcdError.COMPACTED.exception();
        }
        if (reloadFrom != null) {
          index = IndexLoader.load(reloadFrom);
        }
      }
    }
  }

  /** Returns the keys in a range as of a point in time. */
  public HistoryRangeResponse.Builder range(HistoryRangeRequest request) throws LogException {
    RequestedKeys wanted = wanted(request.getKey(), request.getRangeEnd(), request.getFilter());
    RowFormatter.Form form = new RowFormatter.Form(request.getForm(), request.getShowSecrets());
    int rowsMax = rowsMax(request.getLimit());
    return attempt(view -> {
      long revision = moments.revision(request.getAt(), view);
      HistoryPage found = states.read(view, revision, wanted, rowsMax, SEARCH_MAX);
      List<HistoryRow.Builder> rows = forms.of(found.rows(), form);
      requireRetained(revision, wanted, found, view);
      long oldest = moments.oldest(view, wanted.range());
      long[] times = times(rows, revision, oldest);
      HistoryRangeResponse.Builder response =
          HistoryRangeResponse.newBuilder()
              .setAt(moment(revision, times[rows.size()]))
              .setOldest(moment(oldest, times[rows.size() + 1]))
              .setExcluded(moments.excluded(revision, wanted.range(), view));
      rows.forEach(response::addRows);
      History.Cursor last = found.first(rows.size()).last();
      return last == null ? response : response.setMore(true).setNextKey(last.nextKey());
    });
  }

  /**
   * Rejects a response that may be missing rows. A single-key read is exempt if the key changed at
   * exactly this revision, because that one row is the complete result.
   */
  private void requireRetained(
      long revision, RequestedKeys wanted, HistoryPage found, KeyIndexView view)
      throws LogException {
    boolean itself =
        wanted.range().single()
            && !found.rows().isEmpty()
            && found.rows().getFirst().revision() == revision;
    if (!itself) {
      moments.requireRetained(revision, wanted.range(), view);
      requireCopied(revision);
    }
  }

  private void requireCopied(long revision) {
    List<CopyGap> around = gapsBetween(revision - 1, revision);
    if (!around.isEmpty()) {
      CopyGap gap = around.getFirst();
      throw HistoryRejection.outOfRange(
          ("revision %s is in a gap of the history: the source was compacted before it was copied."
                  + " The nearest complete revisions are %s and %s")
              .formatted(revision, gap.getAfterRevision(), gap.getUntilRevision()));
    }
  }

  static RequestedKeys wanted(ByteString key, ByteString rangeEnd, KeyFilter filter) {
    if (filter.getWithoutPrefixesCount() > PREFIXES_MAX) {
      throw HistoryRejection.invalid(
          "without_prefixes has more than " + PREFIXES_MAX + " prefixes");
    }
    return RequestedKeys.filtered(KeyRange.of(key, rangeEnd), filter);
  }

  private static int rowsMax(long limit) {
    return limit <= 0 || limit > ROWS_MAX ? ROWS_MAX : (int) limit;
  }

  private static Moment moment(long revision, long timeMillis) {
    return Moment.newBuilder().setRevision(revision).setTimeMs(timeMillis).build();
  }

  /**
   * Sets the rows' timestamps. Returns those timestamps, followed by the timestamps of the
   * revisions in {@code more}.
   */
  private long[] times(List<HistoryRow.Builder> rows, long... more) throws LogException {
    long[] revisions = new long[rows.size() + more.length];
    for (int i = 0; i < rows.size(); i++) {
      revisions[i] = rows.get(i).getKv().getModRevision();
    }
    System.arraycopy(more, 0, revisions, rows.size(), more.length);
    long[] times = moments.times(revisions);
    for (int i = 0; i < rows.size(); i++) {
      rows.get(i).setTimeMs(times[i]);
    }
    return times;
  }

  /** Returns the changes in a range, for a caller that may read all keys. */
  public HistoryChangesResponse.Builder changes(HistoryChangesRequest request) throws LogException {
    return changes(request, _ -> true);
  }

  /**
   * Returns the changes in a range between two points in time, newest first.
   *
   * @param readable tests whether the caller may read a key outside the request's range
   */
  public HistoryChangesResponse.Builder changes(
      HistoryChangesRequest request, Predicate<ByteString> readable) throws LogException {
    RequestedKeys wanted = wanted(request.getKey(), request.getRangeEnd(), request.getFilter());
    RowFormatter.Form form = new RowFormatter.Form(request.getForm(), request.getShowSecrets());
    int rowsMax = rowsMax(request.getLimit());
    return attempt(view -> {
      long since = since(request.getSince(), view);
      long until = moments.revision(request.getUntil(), view);
      ChangeReader.Query query =
          new ChangeReader.Query(
              wanted,
              RowId.last(since),
              before(view, request, wanted.range(), until),
              request.getDeletionsOnly());
      HistoryPage found = changes.read(view, query, rowsMax, SEARCH_MAX);
      List<HistoryRow.Builder> rows = forms.of(found.rows(), form);
      if (request.getExplain()) {
        rows =
            new ChangeExplainer(this, view, readable, form.showSecrets())
                .explain(found.rows(), rows);
      }
      requireAllSince(since, wanted, view);
      long oldest = moments.oldest(view, wanted.range());
      long[] times = times(rows, oldest);
      HistoryChangesResponse.Builder response =
          HistoryChangesResponse.newBuilder()
              .setOldest(moment(oldest, times[rows.size()]))
              .addAllGaps(gapsBetween(Math.max(since, oldest), until));
      rows.forEach(response::addRows);
      History.Cursor last = found.first(rows.size()).last();
      return last == null
          ? response
          : response
              .setMore(true)
              .setBeforeRevision(RowId.revision(last.id()))
              .setBeforeKey(last.key());
    });
  }

  /**
   * Returns the revision after which the requested changes start, or 0 if all known changes are
   * requested.
   */
  private long since(Moment since, KeyIndexView view) throws LogException {
    return since.equals(NOW) ? 0 : moments.since(since, view);
  }

  private void requireAllSince(long since, RequestedKeys wanted, KeyIndexView view)
      throws LogException {
    if (since > 0) {
      moments.requireRetained(since, wanted.range(), view);
    }
  }

  /**
   * Returns the exclusive upper bound of the row IDs to read. The first page starts at the end of
   * revision {@code until}, and later pages start where the previous page ended.
   */
  private long before(KeyIndexView view, HistoryChangesRequest request, KeyRange range, long until)
      throws LogException {
    long revision = request.getBeforeRevision();
    if (revision <= 0 || revision > until) {
      return RowId.last(until) + 1;
    }
    if (request.getBeforeKey().isEmpty()) {
      return RowId.first(revision);
    }
    if (!range.contains(request.getBeforeKey().toByteArray())) {
      throw HistoryRejection.invalid("before_key is outside of the range");
    }
    long last = changes.idOf(view, request.getBeforeKey(), revision);
    // If the row has expired, resume at the end of its revision.
    return last > 0 ? last : RowId.last(revision) + 1;
  }

  /** Returns the store's revisions at regular time intervals. */
  public HistoryActivityResponse.Builder activity(HistoryActivityRequest request)
      throws LogException {
    return attempt(view -> moments.activity(request, view));
  }

  /**
   * Returns manifests for the Kubernetes objects in a range. The request selects either the objects
   * that existed at a point in time, or the objects that were deleted. The caller must be allowed
   * to read all keys.
   */
  public ManifestFile manifests(HistoryManifestsRequest request) throws LogException {
    HistoryManifests manifests = manifests(request, _ -> true);
    boolean more;
    do {
      more = manifests.readPage();
    } while (more);
    return manifests.file();
  }

  /**
   * Returns a collector of manifests, which the caller must read page by page and then close.
   *
   * @param readable tests whether the caller may read a key outside the request's range
   */
  public HistoryManifests manifests(
      HistoryManifestsRequest request, Predicate<ByteString> readable) {
    return new HistoryManifests(this, request, readable, memory.reservation(Account.DOCUMENTS));
  }

  /**
   * Receives a page of rows. The page is read and delivered again if one of its rows was deleted
   * concurrently.
   */
  interface PageVisitor {
    /**
     * Consumes rows from the page, and returns how many it consumed. It must consume at least one
     * unless the page is empty. The remaining rows are delivered again in the next page.
     */
    int take(List<HistoryPage.Found> page, KeyIndexView now)
        throws LogException, HistoryRows.RowDeletedException;
  }

  /**
   * Reads a page of keys at a revision. Returns the remaining keys, or null after the last page.
   */
  @Nullable RequestedKeys page(RequestedKeys wanted, long revision, PageVisitor visitor)
      throws LogException {
    return attempt(
            view -> {
              HistoryPage found = states.read(view, revision, wanted, ROWS_MAX, SEARCH_MAX);
              HistoryPage page = found.first(visitor.take(found.rows(), view));
              requireRetained(revision, wanted, page, view);
              return Optional.ofNullable(page.last());
            })
        .map(last -> wanted.startingAt(last.nextKey()))
        .orElse(null);
  }

  /**
   * Returns the revision after which the requested changes start, or 0 if all known changes are
   * requested.
   */
  long since(Moment since) throws LogException {
    return attempt(view -> since(since, view));
  }

  /**
   * Reads a page of deletions, newest first.
   *
   * @return the {@code beforeId} of the next page, or 0 after the last page
   */
  long deletions(RequestedKeys wanted, long since, long beforeId, PageVisitor visitor)
      throws LogException {
    ChangeReader.Query query = new ChangeReader.Query(wanted, RowId.last(since), beforeId, true);
    return attempt(view -> {
      HistoryPage found = changes.read(view, query, ROWS_MAX, SEARCH_MAX);
      HistoryPage page = found.first(visitor.take(found.rows(), view));
      requireAllSince(since, wanted, view);
      History.Cursor last = page.last();
      return last == null ? 0 : last.id();
    });
  }

  /** Returns the most recent changes to one key before the given row ID. */
  List<HistoryPage.Found> changesOf(
      ByteString key, long beforeId, boolean deletionsOnly, int rowsMax, KeyIndexView view)
      throws LogException, HistoryRows.RowDeletedException {
    RequestedKeys one = RequestedKeys.all(KeyRange.of(key, ByteString.EMPTY));
    ChangeReader.Query query = new ChangeReader.Query(one, 0, beforeId, deletionsOnly);
    return changes.read(view, query, rowsMax, SEARCH_MAX).rows();
  }

  /**
   * Returns the prefixes that are excluded from the history and have therefore lost changes since
   * the given revision.
   */
  List<ByteString> lostPrefixes(long since) throws LogException {
    return attempt(view -> moments.lostPrefixes(since, view));
  }
}
