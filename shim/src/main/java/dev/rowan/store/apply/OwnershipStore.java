package dev.rowan.store.apply;

import com.google.protobuf.ByteString;
import dev.rowan.dialects.MetaRow;
import dev.rowan.proto.rowanpb.Ownership;
import dev.rowan.store.model.MirrorRows;
import java.util.HashMap;
import java.util.Map;

/**
 * The {@link MirrorRows} of a store. Only the sequencer's thread may use this class, except for
 * {@link #committed}.
 *
 * <p>{@link #rollback} undoes the changes since the last {@link #commit}.
 */
public final class OwnershipStore {
  private static final Rows NONE = new Rows(Ownership.getDefaultInstance(), Map.of());

  private Rows current = NONE;
  private volatile Rows committed = NONE;
  private boolean ownerOnly;

  /**
   * The ownership state (whether this store or its source accepts writes), and the content of all
   * mirror rows keyed by id.
   */
  public record Rows(Ownership ownership, Map<ByteString, ByteString> all) {}

  /** Returns the ownership, including changes that are not durable yet. */
  Ownership current() {
    return current.ownership;
  }

  /**
   * Returns the durable rows, which are updated just before the index is published. May be called
   * from any thread.
   */
  public Rows committed() {
    return committed;
  }

  /**
   * Makes this instance fail if another instance turns the store into a mirror or stops it from
   * accepting writes. This instance has no connection to a source, so it would otherwise serve
   * stale reads.
   */
  public void requireOwner() {
    ownerOnly = true;
  }

  /** Sets or removes a row. */
  void apply(MetaRow row) {
    Map<ByteString, ByteString> all = new HashMap<>(current.all);
    ByteString blob = row.blob();
    Ownership ownership = current.ownership;
    if (blob == null) {
      all.remove(row.id());
    } else {
      all.put(row.id(), blob);
      ownership = row.id().equals(MirrorRows.OWNERSHIP) ? MirrorRows.ownership(blob) : ownership;
    }
    if (ownerOnly && !MirrorRows.owns(ownership)) {
      throw new IllegalStateException(
          "another instance has frozen the store, or turned it into a mirror. Start this "
              + "instance with --follow");
    }
    current = new Rows(ownership, Map.copyOf(all));
  }

  void clear() {
    current = NONE;
  }

  void commit() {
    committed = current;
  }

  void rollback() {
    current = committed;
  }
}
