package dev.rowan.dialects.history;

import com.google.protobuf.ByteString;
import dev.rowan.dialects.BareRow;
import dev.rowan.dialects.History;
import dev.rowan.dialects.LogException;
import dev.rowan.dialects.LogRow;
import java.sql.SQLException;
import java.time.Instant;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** A history that is read by the same queries in each database. Dialects open the connections. */
public abstract class QueriedHistory implements History {
  /** One read. */
  protected interface Read<T> {
    T of(HistoryReads reads) throws SQLException;
  }

  /** Reads on a connection of the dialect's. */
  protected abstract <T> T read(Read<T> read) throws LogException;

  @Override
  public State state() throws LogException {
    return read(HistoryReads::state);
  }

  @Override
  public Page at(long revision, Keys keys, int rowsMax) throws LogException {
    return read(reads -> reads.at(revision, keys, rowsMax));
  }

  @Override
  public Page changes(long afterId, long beforeId, Keys keys, boolean deletionsOnly, int rowsMax)
      throws LogException {
    return read(reads -> reads.changes(afterId, beforeId, keys, deletionsOnly, rowsMax));
  }

  @Override
  public List<@Nullable BareRow> before(List<ByteString> keys, long[] beforeIds)
      throws LogException {
    return read(reads -> reads.before(keys, beforeIds));
  }

  @Override
  public List<@Nullable LogRow> rows(long[] ids) throws LogException {
    return read(reads -> reads.rows(ids));
  }

  @Override
  public long[] times(long[] revisions) throws LogException {
    return read(reads -> reads.times(revisions));
  }

  @Override
  public long revisionAt(Instant time) throws LogException {
    return read(reads -> reads.revisionAt(time));
  }
}
