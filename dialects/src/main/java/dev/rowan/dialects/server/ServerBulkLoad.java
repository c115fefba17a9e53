package dev.rowan.dialects.server;

import dev.rowan.dialects.BulkLoad;
import dev.rowan.dialects.Head;
import dev.rowan.dialects.LogException;
import dev.rowan.dialects.sql.RenderedStatement;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.concurrent.ThreadLocalRandom;
import org.jspecify.annotations.Nullable;

/**
 * A bulk load that runs in a single transaction and takes no explicit locks. If an instance starts
 * on the same log in the meantime, that instance's append commits first, and the primary key of the
 * head table then rejects the entire bulk load.
 */
public abstract class ServerBulkLoad implements BulkLoad {
  /**
   * The idle timeout for a bulk load that appends to an existing store. Without it, the uncommitted
   * rows of a frozen process would block other instances' bulk loads. The timeout starts only at
   * the first row, because finding that row in a large snapshot can take a long time.
   */
  private static final Duration IDLE_TIMEOUT = Duration.ofSeconds(20);

  protected final Connection connection;

  /** The position of the head that the bulk load creates. */
  protected final long position;

  private final long clusterId;
  private boolean needsIdleTimeout;
  private Runnable release = () -> {};

  /** The existing history to preserve across the bulk load, or null if there is none. */
  private @Nullable Continued history;

  private record Continued(ServerDatabase database, long firstRevision) {}

  protected ServerBulkLoad(Connection connection, Head base) {
    this.connection = connection;
    this.position = base.position() + 1;
    this.clusterId = base.clusterId();
    this.needsIdleTimeout = !base.isFresh();
  }

  @Override
  public final Head finish(long revision, long compactRevision, long prunedRevision)
      throws LogException {
    long token = ThreadLocalRandom.current().nextLong(1, Long.MAX_VALUE);
    Head head = new Head(position, revision, compactRevision, token, clusterId);
    if (history instanceof Continued(ServerDatabase database, long firstRevision)) {
      try {
        database.sql().update(connection, RenderedStatement.SKIP_HISTORY, prunedRevision);
        database.sql().update(connection, RenderedStatement.UNKNOWN_MOMENT, firstRevision);
      } catch (SQLException e) {
        throw database.errors().translate(e, "bulk loading " + database.name());
      }
    }
    commit(head, prunedRevision);
    return head;
  }

  /** Enables the idle timeout if necessary. Must be called before each insert. */
  protected final void beforeRows() throws SQLException {
    if (needsIdleTimeout) {
      setIdleTimeout(IDLE_TIMEOUT);
      needsIdleTimeout = false;
    }
  }

  /**
   * Makes the server roll the transaction back if this process sends nothing for the given time.
   */
  protected abstract void setIdleTimeout(Duration time) throws SQLException;

  /** Inserts the head and commits. */
  protected abstract void commit(Head head, long prunedRevision) throws LogException;

  protected static LogException.Conflict conflict() {
    return new LogException.Conflict("a Rowan instance started serving the store in the meantime");
  }

  /**
   * Preserves the existing history across the bulk load. The timestamps of the loaded revisions are
   * recorded as unknown.
   */
  final void continueHistory(ServerDatabase database, long firstRevision) {
    history = new Continued(database, firstRevision);
  }

  /**
   * Sets the action that closes the connection. Closing it makes the server roll back any
   * uncommitted work.
   */
  final BulkLoad onClose(Runnable closesConnection) {
    release = closesConnection;
    return this;
  }

  @Override
  public final void close() {
    release.run();
    release = () -> {};
  }
}
