package dev.rowan.dialects.sqlite;

import dev.rowan.dialects.LogException;
import dev.rowan.dialects.history.QueriedHistory;
import java.util.concurrent.atomic.AtomicInteger;

/**
 * The history, stored in the same file as the log. It uses separate connections, because history
 * reads take longer than log reads.
 */
final class SqliteHistory extends QueriedHistory {
  private final SqliteReaders readers;
  private final SqliteWrites writes;

  SqliteHistory(SqliteReaders readers, SqliteWrites writes) {
    super(SqliteHistoryWriter.WRITES);
    this.readers = readers;
    this.writes = writes;
  }

  @Override
  public int move(long[] ids, long[] ends) throws LogException {
    SqliteWrites.checkPruneSize(ids);
    AtomicInteger moved = new AtomicInteger(ids.length);
    try {
      writes.write("pruning ", open -> moved.set(open.move(ids, ends)));
    } catch (LogException.Full e) {
      warnOfNoSpace(e);
      writes.write("pruning ", open -> open.prune(ids));
    }
    return moved.get();
  }

  @Override
  public int expire(long throughEnd, int rowsMax) throws LogException {
    AtomicInteger expired = new AtomicInteger();
    writes.write("expiring the history of ", open -> expired.set(open.expire(throughEnd, rowsMax)));
    return expired.get();
  }

  @Override
  protected <T> T read(Read<T> read) throws LogException {
    return readers.read(reader -> read.on(reader.connection()));
  }

  @Override
  protected void write(Write write) throws LogException {
    writes.write("changing the history of ", open -> open.changeHistory(write));
  }
}
