package dev.rowan.dialects.sqlite;

import com.google.protobuf.ByteString;
import dev.rowan.dialects.BulkLoad;
import dev.rowan.dialects.Head;
import dev.rowan.dialects.LogException;
import dev.rowan.dialects.LogRow;
import dev.rowan.dialects.MetaRow;
import java.nio.file.Path;
import java.sql.SQLException;
import java.util.List;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * A bulk load that runs in the writer's open transaction. The WAL grows to the size of the data,
 * and is truncated after the commit.
 */
final class SqliteBulkLoad implements BulkLoad {
  private final SqliteWriter writer;
  private final Head base;
  private final Path where;
  private final long token;

  private final ByteString note;

  /** Receives the new head, or null if the writer's transaction can't be committed. */
  private final Consumer<@Nullable Head> ended;

  private boolean open = true;

  /**
   * Starts a bulk load on top of {@code base}.
   *
   * @param token the token of the resulting head
   * @param note a quorum member's Raft progress, to be stored with that head; empty if there is
   *     none
   * @param ended receives the new head, or null if the bulk load was closed before it finished
   */
  SqliteBulkLoad(
      SqliteWriter writer,
      Head base,
      Path where,
      long token,
      ByteString note,
      Consumer<@Nullable Head> ended) {
    this.writer = writer;
    this.base = base;
    this.where = where;
    this.token = token;
    this.note = note;
    this.ended = ended;
  }

  @Override
  public void add(List<LogRow> rows, List<MetaRow> meta) throws LogException {
    try {
      writer.insertRows(rows);
      writer.upsertMeta(meta, base.position() + 1);
    } catch (SQLException e) {
      throw SqliteErrors.translate(e, "bulk loading " + where, where);
    }
  }

  @Override
  public Head finish(long revision, long compactRevision, long prunedRevision) throws LogException {
    try {
      if (!base.isFresh()) {
        writer.continueHistory(base.revision() + 1, prunedRevision);
      }
      writer.notePruned(prunedRevision);
      if (!note.isEmpty()) {
        writer.upsertNote(note);
      }
      if (!writer.moveHead(revision, compactRevision, token, base.position())) {
        throw new LogException.Conflict("the head of " + where + " has moved");
      }
    } catch (SQLException e) {
      throw SqliteErrors.translate(e, "bulk loading " + where, where);
    }
    try {
      writer.commit();
    } catch (SQLException e) {
      throw new LogException.UnknownOutcome("bulk loading " + where + ": " + e.getMessage(), e);
    }
    Head head = new Head(base.position() + 1, revision, compactRevision, token, base.clusterId());
    open = false;
    ended.accept(head);
    return head;
  }

  @Override
  public void close() {
    if (open) {
      open = false;
      ended.accept(null);
    }
  }
}
