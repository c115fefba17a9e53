package dev.rowan.dialects;

import dev.rowan.support.Memory;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Collects one page of the changes made since the caller's last known head. Rows are added one at a
 * time, and the page always ends at a revision boundary. Not thread safe.
 */
public final class ChangesPage {
  /**
   * The size limit for a page's keys and values. Beyond it, the page ends at the next revision
   * boundary. Without this limit, 1,000 rows of etcd's maximum size would take 1.5 GB.
   */
  public static final long BYTES_MAX = Memory.chunkBytes(16 << 20);

  /** The heap of a row besides its key and value. */
  private static final int ROW_BYTES = 128;

  private final Head known;
  private final Head head;
  private final int rowsMax;
  private final ContinuityCheck continuity;
  private final List<LogRow> rows = new ArrayList<>();
  private @Nullable Consumer<LogRow> overflow;
  private long count;
  private long bytes;

  /** The heap of the rows that haven't been passed to {@link #overflow}. */
  private long heldBytes;

  private boolean full;

  /**
   * Creates an empty page.
   *
   * @param known the head after which the page starts
   * @param head the head of the log in the snapshot being read
   * @param prunedRevision the highest revision of any pruned row
   * @param forgottenPosition the position up to which the tombstones of meta rows may have been
   *     deleted
   * @throws LogException.Rewound if the log went backwards
   * @throws LogException.Pruned if some of the changes have already been deleted
   */
  public ChangesPage(
      Head known, Head head, int rowsMax, long prunedRevision, long forgottenPosition)
      throws LogException {
    checkOrder(known, head);
    if (known.revision() < prunedRevision || known.position() < forgottenPosition) {
      throw new LogException.Pruned(
          "the changes after revision "
              + known.revision()
              + " have been partly pruned: the log must be reloaded");
    }
    this.known = known;
    this.head = head;
    this.rowsMax = rowsMax;
    this.continuity = new ContinuityCheck(known.revision());
  }

  /** Throws if {@code head} belongs to a different store than {@code known}. */
  public static void checkSameStore(Head known, Head head) throws LogException.Vanished {
    if (head.clusterId() != known.clusterId()) {
      throw new LogException.Vanished(
          "the database holds another store than before: cluster id "
              + Long.toHexString(head.clusterId())
              + " instead of "
              + Long.toHexString(known.clusterId()));
    }
  }

  /** Throws if {@code head} can't be a successor of the known head. */
  public static void checkOrder(Head known, Head head) throws LogException.Corrupt {
    checkSameStore(known, head);
    boolean rewritten = head.position() == known.position() && head.token() != known.token();
    if (head.position() < known.position() || head.revision() < known.revision() || rewritten) {
      throw new LogException.Rewound(
          "the database went backwards: it was at revision "
              + known.revision()
              + ", position "
              + known.position()
              + ", and is now at revision "
              + head.revision()
              + ", position "
              + head.position()
              + ". Was a backup restored, or an old replica promoted?");
    }
  }

  /**
   * Throws if {@code head} can't be a successor of the known head. This also detects a log that
   * went backwards and then received new writes, so that known revision numbers were reused for
   * different changes.
   *
   * @param tokenAtKnownPosition the token that the log has at the known position; null if it has
   *     none
   * @throws LogException.Pruned if the log no longer retains the known position
   */
  public static void checkContinues(Head known, Head head, @Nullable Long tokenAtKnownPosition)
      throws LogException {
    checkOrder(known, head);
    if (tokenAtKnownPosition == null) {
      throw new LogException.Pruned(
          "position "
              + known.position()
              + " is older than the log retains: the log must be reloaded");
    }
    if (tokenAtKnownPosition != known.token()) {
      throw new LogException.Rewound(
          "the database went backwards and then received new writes: its batch at position "
              + known.position()
              + " differs from the one that was there at revision "
              + known.revision()
              + ". Was a backup restored, or an old replica promoted?");
    }
  }

  /**
   * Sets the receiver of rows that are too many to hold, as in {@link CommitLog#changesSince(Head,
   * int, Consumer)}.
   */
  public void overflowTo(@Nullable Consumer<LogRow> receiver) {
    overflow = receiver;
  }

  /** Adds the next row. Returns false, without adding the row, if the page is full. */
  public boolean add(LogRow row) throws LogException.Corrupt {
    boolean startsRevision = row.revision() != continuity.revision();
    if (startsRevision && (count >= rowsMax || bytes >= BYTES_MAX)) {
      full = true;
      return false;
    }
    continuity.next(row.id());
    if (overflow != null && !startsRevision && heldBytes >= BYTES_MAX) {
      rows.forEach(overflow);
      rows.clear();
      heldBytes = 0;
    }
    int rowBytes = row.key().size() + row.value().size();
    rows.add(row);
    count++;
    bytes += rowBytes;
    heldBytes += ROW_BYTES + rowBytes;
    return true;
  }

  /** Returns the number of rows that were added, including those that overflowed. */
  public long count() {
    return count;
  }

  /** Returns whether a row was rejected because the page was full. */
  public boolean full() {
    return full;
  }

  /**
   * Finishes the page and returns its changes.
   *
   * @param meta every change to meta rows after the known head; ignored if the page is full
   */
  public CommitLog.Changes end(List<MetaRow> meta) throws LogException.Corrupt {
    if (full) {
      return endEarly();
    }
    continuity.end(head.revision());
    return new CommitLog.Changes(head, rows, meta, false);
  }

  /** Finishes the page at a revision boundary, and reports that more changes follow. */
  public CommitLog.Changes endEarly() {
    Head reached =
        new Head(
            known.position(),
            continuity.revision(),
            known.compactRevision(),
            known.token(),
            known.clusterId());
    return new CommitLog.Changes(reached, rows, List.of(), true);
  }
}
