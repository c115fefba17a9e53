package dev.rowan.store.apply;

import dev.rowan.base.etcd.KeyRange;
import dev.rowan.dialects.LogException;
import dev.rowan.proto.mvccpb.KeyValue;
import dev.rowan.store.index.KeyEntry;
import dev.rowan.store.index.KeyIndexView;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** The state that compares and ranges read: a published view or a pending batch. */
public interface ReadView {
  /** Newest revision that can be read. */
  long revision();

  /** Oldest revision that can be read. */
  long compactRevision();

  /** The live key. */
  @Nullable KeyEntry live(byte[] key);

  /** The live keys of a range, in their order. */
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

  /** The rows with these ids, null for each one that is gone. May ask the database. */
  @Nullable KeyValue[] values(long[] ids) throws LogException;

  /** Reads rows by their ids. */
  interface Rows {
    @Nullable KeyValue[] read(long[] ids) throws LogException;
  }

  /** A published view, with the values of its rows. */
  record Published(KeyIndexView view, Rows rows) implements ReadView {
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
    public @Nullable KeyValue[] values(long[] ids) throws LogException {
      return rows.read(ids);
    }
  }
}
