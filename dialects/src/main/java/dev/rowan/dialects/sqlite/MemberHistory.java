package dev.rowan.dialects.sqlite;

import dev.rowan.dialects.History;
import dev.rowan.dialects.LogException;
import dev.rowan.dialects.history.QueriedHistory;

/**
 * The history stored in a quorum member's file. Each member moves and expires its own rows.
 * Replacing the file with a copy from another member also replaces the history.
 */
public final class MemberHistory extends QueriedHistory {
  private final MemberFile file;
  private final Move move;
  private final FileReads reads;

  /**
   * Moves rows as described in {@link History#move}. The call goes through the member's Raft state
   * machine, which must drop the moved rows from its cache of recent batches.
   */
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
  public boolean isLowOnSpace() throws LogException {
    return reads.read(_ -> file.lacksSpace());
  }

  @Override
  protected <T> T read(Read<T> read) throws LogException {
    return reads.read(log -> {
      if (log.history() instanceof SqliteHistory history) {
        return history.read(read);
      }
      throw new LogException.Unavailable(
          "the file was replaced with a copy from another member that has no history",
          new IllegalStateException("no history"));
    });
  }

  @Override
  protected void write(Write write) throws LogException {
    file.changeHistory(write);
  }
}
