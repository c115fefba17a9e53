package dev.rowan.store.commit;

import dev.rowan.dialects.CommitLog;
import dev.rowan.dialects.LogException;
import dev.rowan.dialects.MetaRow;
import dev.rowan.dialects.RowId;
import dev.rowan.store.apply.StoreState;
import dev.rowan.store.host.Host;
import dev.rowan.store.index.KeyEntry;
import dev.rowan.store.index.KeyIndexView;
import java.util.concurrent.CompletableFuture;
import java.util.function.IntSupplier;
import java.util.function.Supplier;

/**
 * Keeps pruning safe after a failover. The new server may have rows again that were pruned, and
 * that the index has forgotten. If only the deletion of such a key were pruned there, the key would
 * return at the next start. So pruning waits until the log was compared with the index. That runs
 * in the background, and only a difference makes writes wait for a reload. Any thread.
 */
final class IndexCheck {
  private final CommitLog log;
  private final StoreState state;
  private final IntSupplier serverChanges;
  private final Host host;

  /** The server changes up to which the index knows all rows. */
  private volatile int checked;

  IndexCheck(CommitLog log, StoreState state, IntSupplier serverChanges, Host host) {
    this.log = log;
    this.state = state;
    this.serverChanges = serverChanges;
    this.host = host;
  }

  boolean isDue() {
    return checked != serverChanges.getAsInt();
  }

  /**
   * Compares the log with the index if that is due. Nothing may be pruned meanwhile.
   *
   * @param reload loads the index again
   */
  CompletableFuture<?> run(Supplier<CompletableFuture<?>> reload) {
    int changes = serverChanges.getAsInt();
    if (checked == changes) {
      return CompletableFuture.completedFuture(null);
    }
    var unknown = new CompletableFuture<Boolean>();
    Thread thread = host.named("rowan-index-check", () -> compare(unknown));
    thread.setDaemon(true); // it may wait for a database that hangs
    thread.start();
    return unknown
        .thenCompose(found -> found ? reload.get() : CompletableFuture.completedFuture(null))
        .thenRun(() -> checked = changes);
  }

  private void compare(CompletableFuture<Boolean> unknown) {
    var rows = new UnknownRows(state.index().view());
    try {
      var _ = log.load(rows);
      unknown.complete(rows.found);
    } catch (LogException | RuntimeException e) {
      unknown.completeExceptionally(e);
    }
  }

  private static final class UnknownRows implements CommitLog.LoadVisitor {
    private final KeyIndexView view;
    private boolean found;

    UnknownRows(KeyIndexView view) {
      this.view = view;
    }

    @Override
    public void meta(MetaRow row) {}

    @Override
    public void row(long id, byte[] key, long createRevision, long version, long leaseId) {
      if (!found && RowId.revision(id) <= view.compactRevision()) {
        KeyEntry entry = view.get(key);
        found = entry == null || !entry.keeps(id);
      }
    }
  }
}
