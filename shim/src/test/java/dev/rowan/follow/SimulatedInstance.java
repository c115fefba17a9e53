package dev.rowan.follow;

import dev.rowan.dialects.DatabaseLog;
import com.google.common.base.Throwables;
import dev.rowan.dialects.Batch;
import dev.rowan.dialects.Filling;
import dev.rowan.dialects.Head;
import dev.rowan.dialects.LogException;
import dev.rowan.dialects.LogRow;
import dev.rowan.dialects.MetaRow;
import dev.rowan.dialects.RevisionLog;
import dev.rowan.follow.copy.FirstCopy;
import dev.rowan.follow.source.Source;
import dev.rowan.store.Store;
import dev.rowan.store.commit.ChangedLog;
import dev.rowan.store.host.Deadline;
import dev.rowan.store.host.Host;
import dev.rowan.store.host.MemoryBudget;
import dev.rowan.store.model.FollowRows;
import java.io.IOException;
import java.lang.reflect.Method;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * A simulated mirror process, running on a database that outlives it. After a crash, none of its
 * appends, calls or responses reach the rest of the simulation.
 */
final class SimulatedInstance implements AutoCloseable {
  final Faults faults = new Faults();
  final FaultyLink link;
  final Served served;
  private final SimulatedTakeover history;
  private final Follower follower;

  /**
   * Starts an instance.
   *
   * @param first the initial copy of the source; the first instance to start inherits its watch
   */
  SimulatedInstance(SimulatedTakeover history, FirstCopy first) throws LogException, IOException {
    this.history = history;
    link = new FaultyLink(faults, this::crash, this::stall, history);
    Host host = Host.of(MemoryBudget.ofHeap(), this::failed).withClock(history.clock);
    DatabaseLog log = history.shared ? ChangedLog.shared(this::call) : ChangedLog.of(this::call);
    Store store = Served.load(log, host);
    var source =
        new Source(
            List.of(SimulatedTakeover.url(0)),
            url -> history.connect(url, link.to(url)),
            history.timing.answerMax());
    follower = new Follower(store, source, first, history.folder, history.timing, host);
    store.start();
    follower.start();
    served = new Served(store, history.folder, follower.service());
  }

  private void failed(Throwable failure) {
    if (!faults.crashed) {
      history.promises.broken(
          "an instance has ended: " + Throwables.getStackTraceAsString(failure));
    }
  }

  void crash() {
    faults.crashed = true;
    served.disappear();
    link.breakCalls();
  }

  private void stall() {
    Deadline end = history.clock.after(history.timing.switchMax().multipliedBy(2));
    history.clock.runDuring(() -> {
      while (!end.hasPassed()) {
        Faults.delay(history.timing.retry());
      }
    });
  }

  private @Nullable Object call(Method method, Object[] arguments) throws Throwable {
    DatabaseLog database = history.database;
    switch (method.getName()) {
      case "close", "interrupt" -> {
        return null;
      }
      case "awaitAppend" -> {
        return history.awaitAppend((Duration) arguments[0]);
      }
      case "fillAfter" -> {
        return new BufferedFilling((Head) arguments[0]);
      }
      case "append" -> {
        append((Batch) arguments[0]);
        return null;
      }
      default -> {
        synchronized (database) {
          if (method.getExceptionTypes().length > 0) {
            checkAlive();
          }
          return method.invoke(database, arguments);
        }
      }
    }
  }

  /**
   * Buffers a bulk load and commits it in one transaction at the end, because all instances share a
   * single write connection to the file.
   */
  private final class BufferedFilling implements Filling {
    private final Head base;
    private final List<LogRow> rows = new ArrayList<>();
    private final List<MetaRow> meta = new ArrayList<>();

    BufferedFilling(Head base) {
      this.base = base;
    }

    @Override
    public void add(List<LogRow> moreRows, List<MetaRow> moreMeta) {
      rows.addAll(moreRows);
      meta.addAll(moreMeta);
    }

    @Override
    public Head finish(long revision, long compactRevision, long prunedRevision)
        throws LogException {
      synchronized (history.database) {
        checkAlive();
        try (Filling filling = history.database.fillAfter(base)) {
          filling.add(rows, meta);
          return filling.finish(revision, compactRevision, prunedRevision);
        }
      }
    }

    @Override
    public void close() {}
  }

  private void append(Batch batch) throws LogException {
    boolean ofSwitch = batch.meta().stream().anyMatch(row -> row.id().equals(FollowRows.OWNERSHIP));
    Faults.Kind fault = ofSwitch ? faults.step() : Faults.Kind.NONE;
    switch (fault) {
      case STALL -> stall();
      case CRASH_BEFORE -> crash();
      case LOSE_REQUEST -> throw new LogException.Unavailable("lost", new IOException());
      default -> {}
    }
    synchronized (history.database) {
      checkAlive();
      history.append(batch);
    }
    if (fault == Faults.Kind.CRASH_AFTER) {
      crash();
    }
    if (fault == Faults.Kind.CRASH_AFTER || fault == Faults.Kind.LOSE_RESPONSE) {
      throw new LogException.UnknownOutcome("lost", new IOException());
    }
  }

  private void checkAlive() throws LogException {
    if (faults.crashed) {
      throw new LogException.Unavailable("crashed", new IOException());
    }
  }

  @Override
  public void close() {
    crash();
    follower.close();
    served.close();
  }
}
