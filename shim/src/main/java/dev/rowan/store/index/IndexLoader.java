package dev.rowan.store.index;

import static dev.rowan.support.Memory.HEAP_BYTES;

import dev.rowan.dialects.CommitLog;
import dev.rowan.dialects.Head;
import dev.rowan.dialects.LogException;
import dev.rowan.dialects.MetaRow;
import dev.rowan.store.host.Host;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Builds a key index from an entire log with a merge sort, because inserting the rows in log order
 * would cause a cache miss at every level of the tree. The calling thread reads the log while
 * another thread sorts the rows read so far.
 *
 * <p>Each chunk of rows is sorted into a {@link SortedRun}. The runs are merged, and the tree is
 * built bottom-up from the final run. For example, with chunks of three rows:
 *
 * <pre>
 *  rows    c2 a3 c4     b5 a6 d7
 *  runs    a3 c2,4      a6 b5 d7
 *  merged  a3,6 b5 c2,4 d7
 * </pre>
 *
 * <p>During a reload, the previous index keeps serving reads. The new index shares its keys and its
 * unchanged entries, because the heap may be too small for two copies.
 */
public final class IndexLoader implements CommitLog.LoadVisitor {

  /**
   * The size of a chunk's keys and entries, in bytes. A chunk can be sorted within the CPU cache,
   * and all queued chunks together take only a small share of the heap.
   */
  private static final int CHUNK_BYTES = (int) Math.min(2 << 20, HEAP_BYTES / 256);

  /**
   * The maximum number of chunks queued for sorting. The queue lets the scan continue during a
   * large merge.
   */
  private static final int QUEUED_CHUNKS_MAX = 4;

  /**
   * Each sorted run must be at least this many times as long as the next, or the two are merged.
   * Unmerged runs need extra memory, because a key may appear in each of them. This ratio limits
   * that overhead to a third of the finished index.
   */
  private static final int RUN_RATIO = 4;

  /**
   * Replaces {@link #RUN_RATIO} once the rows could fill a quarter of the heap. The higher ratio
   * saves memory, so that a heap that is large enough to serve a store is also large enough to load
   * it.
   */
  private static final int TIGHT_RUN_RATIO = 16;

  private final @Nullable KeyIndexView previous;
  private final Consumer<MetaRow> meta;
  private final Executor sorter;
  private final int chunkBytesMax;

  private List<KeyEntry> chunk = new ArrayList<>();
  private long chunkBytes;
  private long loadedBytes;
  private CompletableFuture<?> sorted = CompletableFuture.completedFuture(null);
  private final Queue<CompletableFuture<?>> waiting = new ArrayDeque<>();

  /** The sorted runs, oldest first. Only one task accesses them at a time. */
  private final List<SortedRun> runs = new ArrayList<>();

  /** A published index and the log head that it corresponds to. */
  public record Loaded(KeyIndex index, Head head) {}

  IndexLoader(
      @Nullable KeyIndex previous, Consumer<MetaRow> meta, Executor sorter, int chunkBytesMax) {
    this.previous = previous == null ? null : previous.working();
    this.meta = meta;
    this.sorter = sorter;
    this.chunkBytesMax = chunkBytesMax;
  }

  /**
   * Builds the index from a log. A small log is sorted on the calling thread.
   *
   * @param previous the index that the result will replace, or null. The calling thread must be its
   *     writer, and must not change it again once this method has returned a result
   * @param meta receives the meta rows, on the calling thread
   */
  public static Loaded load(
      CommitLog log, @Nullable KeyIndex previous, Consumer<MetaRow> meta, Host host)
      throws LogException {
    return load(log, previous, meta, task -> host.named("rowan-index", task).start());
  }

  /** Builds the index from a log, entirely on the calling thread. */
  public static KeyIndex load(CommitLog log) throws LogException {
    return load(log, null, _ -> {}, Runnable::run).index();
  }

  static Loaded load(
      CommitLog log, @Nullable KeyIndex previous, Consumer<MetaRow> meta, Executor sorter)
      throws LogException {
    IndexLoader loader = new IndexLoader(previous, meta, sorter, CHUNK_BYTES);
    try {
      Head head = log.load(loader);
      return new Loaded(loader.finish(head), head);
    } finally {
      // The sorter appends to shared entries, so it must stop before their writer resumes.
      loader.sorted.exceptionally(_ -> null).join();
    }
  }

  @Override
  public void meta(MetaRow row) {
    meta.accept(row);
  }

  @Override
  public void row(
      long id, byte[] key, long createRevision, long version, long leaseId, int valueBytes) {
    chunk.add(KeyEntry.of(key, id, createRevision, version, leaseId, valueBytes));
    chunkBytes += KeyEntry.rowBytes(key.length, 0);
    if (chunkBytes >= chunkBytesMax) {
      loadedBytes += chunkBytes;
      int ratio = loadedBytes < HEAP_BYTES / 4 ? RUN_RATIO : TIGHT_RUN_RATIO;
      List<KeyEntry> rows = takeChunk();
      sorted = sorted.thenRunAsync(() -> addRun(rows, ratio), sorter);
      waiting.add(sorted);
      if (waiting.size() > QUEUED_CHUNKS_MAX) {
        waiting.remove().join();
      }
    }
  }

  private List<KeyEntry> takeChunk() {
    List<KeyEntry> rows = chunk;
    chunk = new ArrayList<>(rows.size());
    chunkBytes = 0;
    return rows;
  }

  KeyIndex finish(Head head) {
    SortedRun last = sort(takeChunk());
    sorted.join();
    while (!runs.isEmpty()) {
      last = merge(runs.removeLast(), last);
    }
    return new KeyIndex(last, head);
  }

  private void addRun(List<KeyEntry> rows, int ratio) {
    SortedRun run = sort(rows);
    while (!runs.isEmpty() && runs.getLast().size() < (long) ratio * run.size()) {
      run = merge(runs.removeLast(), run);
    }
    runs.add(run);
  }

  private SortedRun sort(List<KeyEntry> rows) {
    SortedRun run = SortedRun.of(rows);
    run.replaceAll(this::shared);
    return run;
  }

  private SortedRun merge(SortedRun older, SortedRun newer) {
    return older.merge(newer, (first, second) -> shared(first.followedBy(second)));
  }

  private KeyEntry shared(KeyEntry entry) {
    KeyEntry known = previous == null ? null : previous.get(entry.key());
    return known == null ? entry : entry.reusing(known);
  }
}
