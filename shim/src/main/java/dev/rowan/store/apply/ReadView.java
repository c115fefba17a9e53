package dev.rowan.store.apply;

import dev.rowan.base.etcd.KeyRange;
import dev.rowan.dialects.LogException;
import dev.rowan.proto.mvccpb.KeyValue;
import dev.rowan.store.index.KeyEntry;
import dev.rowan.store.index.KeyIndexView;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The state against which compares and ranges are evaluated: either a published view or a pending
 * batch.
 */
public interface ReadView {
  /** Returns the latest revision that can be read. */
  long revision();

  /** Returns the oldest revision that can be read. */
  long compactRevision();

  /** Returns the key's entry, or null if the key doesn't exist or is deleted. */
  @Nullable KeyEntry live(byte[] key);

  /** Returns the live keys of a range, in key order. */
  default List<KeyEntry> live(KeyRange range) {
    if (range.single()) {
      KeyEntry entry = live(range.from());
      return entry == null ? List.of() : List.of(entry);
    }
    List<KeyEntry> entries = new ArrayList<>();
    if (!range.empty()) {
      view().forEachLive(range.from(), range.to(), (entry, _) -> entries.add(entry));
    }
    return entries;
  }

  KeyIndexView view();

  /** Returns the rows, with null for each row that has been pruned. May query the database. */
  @Nullable KeyValue[] values(RowRefs refs) throws LogException;

  /** See {@link ResponseRows#bytesLeft}. */
  long bytesLeft();

  /** A published view, together with a reader for the values of its rows. */
  record Published(KeyIndexView view, ResponseRows rows) implements ReadView {
    @Override
    public long revision() {
      return view.revision();
    }

    @Override
    public long compactRevision() {
      return view.compactRevision();
    }

    @Override
    public @Nullable KeyEntry live(byte[] key) {
      KeyEntry entry = view.get(key);
      return entry == null || entry.deleted() ? null : entry;
    }

    @Override
    public @Nullable KeyValue[] values(RowRefs refs) throws LogException {
      return rows.read(refs);
    }

    @Override
    public long bytesLeft() {
      return rows.bytesLeft();
    }
  }
}
