package dev.rowan.store.commit;

import static org.awaitility.Awaitility.await;

import com.google.protobuf.ByteString;
import dev.rowan.base.etcd.Identity;
import dev.rowan.base.memory.MemoryPool;
import dev.rowan.dialects.History;
import dev.rowan.dialects.LogException;
import dev.rowan.dialects.RevisionLog;
import dev.rowan.dialects.endpoint.Endpoint;
import dev.rowan.proto.etcdserverpb.CompactionRequest;
import dev.rowan.proto.etcdserverpb.CompactionResponse;
import dev.rowan.proto.etcdserverpb.DeleteRangeRequest;
import dev.rowan.proto.etcdserverpb.PutRequest;
import dev.rowan.proto.etcdserverpb.RequestOp;
import dev.rowan.store.apply.Change;
import dev.rowan.store.apply.StoreState;
import dev.rowan.store.apply.ValueCache;
import dev.rowan.store.auth.AuthStore;
import dev.rowan.store.auth.SimpleTokens;
import dev.rowan.store.compaction.KeptKeys;
import dev.rowan.store.compaction.RowRemoval;
import dev.rowan.store.host.Host;
import dev.rowan.store.index.Garbage;
import dev.rowan.store.index.KeyIndexView;
import dev.rowan.store.log.LogHealth;
import dev.rowan.store.log.LogWriter;
import dev.rowan.store.model.HistoryConfig;
import dev.rowan.store.model.HistoryExclusions;
import dev.rowan.store.request.Command;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Assertions;

/** A SQLite-backed store that a test can write to, compact and prune step by step. */
public final class SmallStore implements AutoCloseable {
  private static final HistoryConfig KEEP_ALL =
      new HistoryConfig(Duration.ofDays(1), Long.MAX_VALUE, new HistoryExclusions(List.of()));

  public static final long MEMBER = 9;
  private static final Duration CALL_MAX = Duration.ofSeconds(30);

  public final RevisionLog log;
  public final StoreState state;
  public final LogWriter writer;
  public final Sequencer sequencer;
  public final RowRemoval removal;
  private final boolean hasHistory;
  private BiConsumer<KeyIndexView, List<Change>> listener = (view, changes) -> {};

  public SmallStore(Path directory) throws LogException {
    this(Endpoint.parse("", directory).open(true));
  }

  /** Creates a store on the given log, and closes the log when the store is closed. */
  public SmallStore(RevisionLog log) throws LogException {
    this(log, null, Assertions::fail);
  }

  /** Returns a store whose history retains the pruned rows of all keys. */
  public static SmallStore withHistory(Path directory) throws LogException {
    return withHistory(directory, List.of());
  }

  /**
   * Returns a store with history enabled.
   *
   * @param excluded the key prefixes that the test excludes from the history
   */
  public static SmallStore withHistory(Path directory, List<ByteString> excluded)
      throws LogException {
    RevisionLog log = Endpoint.parse("", directory).open(true);
    return new SmallStore(log, log.keepHistory(excluded), Assertions::fail);
  }

  /**
   * Creates a store on the given log, and closes the log when the store is closed.
   *
   * @param fatal receives any error that would terminate the process
   */
  SmallStore(RevisionLog log, Consumer<Throwable> fatal) throws LogException {
    this(log, null, fatal);
  }

  private SmallStore(RevisionLog log, @Nullable History history, Consumer<Throwable> fatal)
      throws LogException {
    this.log = log;
    this.hasHistory = history != null;
    state = load(log);
    Host host = Host.of(MemoryPool.ofProcess(), fatal);
    writer = writer(log, state, host);
    sequencer =
        new Sequencer(
            writer, state, null, Identity.of(state.head().clusterId(), 1, 2), CALL_MAX, host);
    removal = new RowRemoval(log, state, sequencer, writer, host);
    state.setListener((view, changes) -> listener.accept(view, changes));
    if (history != null) {
      removal.retainInHistory(history, new KeptKeys(KEEP_ALL, state.index()));
    }
    sequencer.start();
  }

  /** Returns a {@link Host} that fails the test if its store fails. */
  public static Host host() {
    return Host.of(MemoryPool.ofProcess(), Assertions::fail);
  }

  public static StoreState load(RevisionLog log) throws LogException {
    return StoreState.load(
        log,
        new ValueCache(log, 1 << 20),
        new AuthStore(new SimpleTokens(Duration.ofMinutes(5), System::nanoTime, false)),
        host(),
        Duration.ZERO);
  }

  /** Returns a writer for a log that cannot lose writes, in term 2. */
  static LogWriter writer(RevisionLog log, StoreState state, Host host) {
    var health =
        new LogHealth(
            log, () -> state.head().revision(), state.meta().leases(), 2, CALL_MAX, host.clock());
    return new LogWriter(log, state, null, health, host);
  }

  /** Runs one pruning step. */
  public RowRemoval.Pruned prune(Garbage garbage, int from, int to, long compactRevision) {
    return await(removal.prune(garbage, from, to, compactRevision, removal.reloads()));
  }

  /** Deletes history rows between two batches, and returns how many were deleted. */
  public int expire(long throughEnd, int rowsMax) {
    return await(
        sequencer.runBetweenBatches(
            () -> Objects.requireNonNull(log.history()).expire(throughEnd, rowsMax)));
  }

  /** Sets the listener for subsequent commits. */
  public void listen(BiConsumer<KeyIndexView, List<Change>> newListener) {
    listener = newListener;
  }

  public KeyIndexView view() {
    return state.index().view();
  }

  /** Returns the ID of the latest row of each live key. */
  public long[] visible() {
    List<Long> ids = new ArrayList<>();
    view()
        .forEachLive(
            new byte[0],
            null,
            (entry, id) -> {
              ids.add(id);
              return true;
            });
    return ids.stream().mapToLong(Long::longValue).toArray();
  }

  /** Runs a command, and throws an exception if it is rejected. */
  public <R> R run(Command<R> command) {
    return await(sequencer.submit(command));
  }

  public static <R> R await(CompletableFuture<R> answer) {
    try {
      return answer.get(CALL_MAX.toSeconds(), TimeUnit.SECONDS);
    } catch (ExecutionException e) {
      if (e.getCause() instanceof RuntimeException rejection) {
        throw rejection;
      }
      throw new AssertionError(e);
    } catch (InterruptedException | TimeoutException e) {
      throw new AssertionError(e);
    }
  }

  public void put(String key, String value) {
    put(key, value, 0);
  }

  public void put(String key, String value, long leaseId) {
    run(new Command.Put(request(key, value).setLease(leaseId).build()));
  }

  public static PutRequest.Builder request(String key, String value) {
    return PutRequest.newBuilder()
        .setKey(ByteString.copyFromUtf8(key))
        .setValue(ByteString.copyFromUtf8(value));
  }

  public static RequestOp op(PutRequest.Builder put) {
    return RequestOp.newBuilder().setRequestPut(put).build();
  }

  public void delete(String key) {
    run(new Command.DeleteRange(deletion(key)));
  }

  public static DeleteRangeRequest deletion(String key) {
    return DeleteRangeRequest.newBuilder().setKey(ByteString.copyFromUtf8(key)).build();
  }

  public void compact(long revision) {
    await(submit(revision));
  }

  /** Queues a compaction without waiting for it. */
  public CompletableFuture<CompactionResponse> submit(long revision) {
    CompactionRequest request = CompactionRequest.newBuilder().setRevision(revision).build();
    return sequencer.submit(new Command.Compact(request));
  }

  /** Prunes the garbage left by the last compaction, up to roughly {@code rowsMax} rows. */
  public void prune(int rowsMax) {
    long compactRevision = view().compactRevision();
    Garbage garbage = garbage(rowsMax);
    if (garbage.ids().length > 0) {
      prune(garbage, 0, garbage.units(), compactRevision);
    }
  }

  /** Returns the garbage left by the last compaction, up to roughly {@code rowsMax} rows. */
  public Garbage garbage(int rowsMax) {
    return view().garbage(view().compactRevision(), null, rowsMax, hasHistory ? key -> true : null);
  }

  @Override
  public void close() {
    sequencer.close();
    log.close();
  }
}
