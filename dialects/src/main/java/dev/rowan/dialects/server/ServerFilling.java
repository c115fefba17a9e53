package dev.rowan.dialects.server;

import dev.rowan.dialects.Filling;
import dev.rowan.dialects.Head;
import dev.rowan.dialects.LogException;
import dev.rowan.dialects.sql.Rendered;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.concurrent.ThreadLocalRandom;
import org.jspecify.annotations.Nullable;

/**
 * A filling in one transaction, which locks nothing. If an instance starts over the log meanwhile,
 * it appends first, and the primary key of the heads rejects the whole filling.
 */
public abstract class ServerFilling implements Filling {
  /**
   * Rows that continue a store block other instances' fillings, also if this process is frozen. The
   * limit begins with the first row, because finding that in a large snapshot takes long.
   */
  private static final Duration SILENCE_MAX = Duration.ofSeconds(20);

  protected final Connection connection;

  /** The position that the filling gives to the head. */
  protected final long position;

  private final long clusterId;
  private boolean needsLimit;
  private Runnable release = () -> {};

  /** Null unless the filling continues a history. */
  private @Nullable Continued history;

  private record Continued(ServerDatabase database, long firstRevision) {}

  protected ServerFilling(Connection connection, Head base) {
    this.connection = connection;
    this.position = base.position() + 1;
    this.clusterId = base.clusterId();
    this.needsLimit = !base.isFresh();
  }

  @Override
  public final Head finish(long revision, long compactRevision, long prunedRevision)
      throws LogException {
    long token = ThreadLocalRandom.current().nextLong(1, Long.MAX_VALUE);
    Head head = new Head(position, revision, compactRevision, token, clusterId);
    if (history instanceof Continued(ServerDatabase database, long firstRevision)) {
      try {
        database.sql().update(connection, Rendered.SKIP_HISTORY, prunedRevision);
        database.sql().update(connection, Rendered.UNKNOWN_MOMENT, firstRevision);
      } catch (SQLException e) {
        throw database.errors().translate(e, "filling " + database.name());
      }
    }
    commit(head, prunedRevision);
    return head;
  }

  /** Called before each insert. */
  protected final void beforeRows() throws SQLException {
    if (needsLimit) {
      limitSilence(SILENCE_MAX);
      needsLimit = false;
    }
  }

  /** Makes the server roll back if this process sends nothing for so long. */
  protected abstract void limitSilence(Duration time) throws SQLException;

  /** Inserts the head and commits. */
  protected abstract void commit(Head head, long prunedRevision) throws LogException;

  protected static LogException.Conflict overtaken() {
    return new LogException.Conflict("an instance of Rowan began to serve it meanwhile");
  }

  /** Keeps the history across the missing revisions, whose times are unknown. */
  final void continueHistory(ServerDatabase database, long firstRevision) {
    history = new Continued(database, firstRevision);
  }

  /** Sets what closes the connection. The server then rolls back what isn't committed. */
  final Filling closing(Runnable closesConnection) {
    release = closesConnection;
    return this;
  }

  @Override
  public final void close() {
    release.run();
    release = () -> {};
  }
}
