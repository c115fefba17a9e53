package dev.rowan.store.commit;

import dev.rowan.dialects.CommitLog;
import dev.rowan.dialects.Head;
import dev.rowan.dialects.MetaRow;
import dev.rowan.store.apply.MetaState;
import dev.rowan.store.apply.StoreState;
import dev.rowan.store.index.KeyIndex;
import java.util.ArrayList;
import java.util.List;

/**
 * Loads the whole log again into an instance that serves, because other instances pruned rows that
 * it had not read. What is served stays as it is until everything is loaded. Runs on the
 * sequencer's thread.
 */
final class Reload implements CommitLog.LoadVisitor {
  private final KeyIndex index = new KeyIndex();
  private final List<MetaRow> rows = new ArrayList<>();

  @Override
  public void meta(MetaRow row) {
    rows.add(row);
  }

  @Override
  public void row(long id, byte[] key, long createRevision, long version, long leaseId) {
    index.load(key, id, createRevision, version, leaseId);
  }

  /** Replaces what is served by what was read, up to a head. */
  void replace(StoreState served, Head head) {
    index.publish(head.revision(), head.compactRevision(), head.position());
    MetaState meta = served.meta();
    meta.replaceBy(rows);
    StoreState.attach(index.view(), meta.leases());
    meta.commit();
    served.replaceBy(index, head);
  }
}
