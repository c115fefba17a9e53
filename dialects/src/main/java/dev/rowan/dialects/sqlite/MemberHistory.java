package dev.rowan.dialects.sqlite;

import dev.rowan.dialects.History;
import dev.rowan.dialects.LogException;
import dev.rowan.dialects.history.QueriedHistory;

/**
 * The history in this member's file. Each member moves and expires its own rows. If another
 * member's copy replaces the file, the history is that of the copy.
 */
public final class MemberHistory extends QueriedHistory {
  private final MemberFile file;
  private final Move move;
  private final FileReads reads;

  /** Moves rows as {@link History#move} does. The member's state machine must learn of that. */
  public interface Move {
    int move(long[] ids, long[] ends) throws LogException;
  }

  public MemberHistory(MemberFile file, Move move) {
    super(SqliteHistoryWriter.WRITES);
    this.file = file;
    this.move = move;
    this.reads = new FileReads(file);
  }

  @Override
  public int move(long[] ids, long[] ends) throws LogException {
    return move.move(ids, ends);
  }

  @Override
  public int expire(long throughEnd, int rowsMax) throws LogException {
    return file.expire(throughEnd, rowsMax);
  }

  @Override
  public boolean lacksSpace() throws LogException {
    return reads.read(_ -> file.lacksSpace());
  }

  @Override
  protected <T> T read(Read<T> read) throws LogException {
    return reads.read(log -> {
      if (log.history() instanceof SqliteHistory history) {
        return history.read(read);
      }
      throw new LogException.Unavailable(
          "another member's copy, which has no history, replaced the file",
          new IllegalStateException("no history"));
    });
  }
}
