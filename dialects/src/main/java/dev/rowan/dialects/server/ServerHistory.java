package dev.rowan.dialects.server;

import dev.rowan.dialects.LogException;
import dev.rowan.dialects.history.HistoryWrites;
import dev.rowan.dialects.history.LazyWrites;
import dev.rowan.dialects.history.QueriedHistory;
import java.util.Arrays;

/** The history, stored in the log's database and shared by all instances. Thread-safe. */
final class ServerHistory extends QueriedHistory {
  private final LazyWrites writes;
  private final ServerConnections connections;
  private final ServerLog log;

  /**
   * The highest end revision among the rows that the last expiry step deleted, or 0 if it deleted
   * none.
   */
  private volatile long expiredEnd;

  ServerHistory(LazyWrites writes, ServerConnections connections, ServerLog log) {
    super(writes);
    this.writes = writes;
    this.connections = connections;
    this.log = log;
    connections.addForHistory();
  }

  @Override
  public int move(long[] all, long[] ends) throws LogException {
    HistoryWrites statements = writes.get();
    HistoryWrites.Part part =
        connections.call(
            "measuring rows of", connection -> statements.nextPart(connection, all, ends));
    long[] ids = Arrays.copyOf(all, part.count());
    try {
      log.prune(ids, known -> statements.copyToHistory(known, ids, ends, part));
    } catch (LogException.Full e) {
      warnOfNoSpace(e);
      log.prune(ids);
    }
    return part.count();
  }

  @Override
  public int expire(long throughEnd, int rowsMax) throws LogException {
    HistoryWrites statements = writes.get();
    return connections.call(
        "expiring rows of",
        connection -> {
          HistoryWrites.Step step =
              statements.expireRows(connection, expiredEnd, throughEnd, rowsMax);
          if (step.count() == 0 && expiredEnd > 0) {
            // Rescan from the beginning, because rows with earlier end revisions may have been
            // added since this round of expiry started.
            step = statements.expireRows(connection, 0, throughEnd, rowsMax);
          }
          expiredEnd = step.lastEnd();
          if (step.count() == 0) {
            step = statements.expireTimes(connection, throughEnd, rowsMax);
          }
          log.transact(connection, step.statements());
          return step.count();
        });
  }

  @Override
  protected <T> T read(Read<T> read) throws LogException {
    return connections.slowCall("reading the history of", read::on);
  }

  @Override
  protected void write(Write write) throws LogException {
    var _ =
        connections.call(
            "changing the history of",
            connection -> {
              write.on(connection, statements -> log.transact(connection, statements));
              return connection;
            });
  }
}
