package dev.rowan.features.mirror;

import com.google.common.base.Throwables;
import dev.rowan.base.memory.Account;
import dev.rowan.base.memory.MemoryPool;
import dev.rowan.base.memory.PoolSize;
import dev.rowan.base.memory.Pools;
import dev.rowan.dialects.Batch;
import dev.rowan.dialects.BulkLoad;
import dev.rowan.dialects.DatabaseLog;
import dev.rowan.dialects.Head;
import dev.rowan.dialects.LogException;
import dev.rowan.dialects.LogRow;
import dev.rowan.dialects.MetaRow;
import dev.rowan.features.mirror.copy.InitialCopy;
import dev.rowan.features.mirror.source.Source;
import dev.rowan.store.Store;
import dev.rowan.store.commit.InterceptedLog;
import dev.rowan.store.host.Deadline;
import dev.rowan.store.host.Host;
import dev.rowan.store.model.MirrorRows;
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
  private static final PoolSize MEMORY = new PoolSize(32 << 20, 8 << 20, 64 << 10);

  final Faults faults = new Faults();
  final FaultyLink link;
  final InProcessServer served;
  final Mirror mirror;
  private final SimulatedTakeover simulation;

  /**
   * Starts an instance.
   *
   * @param first the initial copy of the source; the first instance to start inherits its watch
   */
  SimulatedInstance(SimulatedTakeover simulation, InitialCopy first)
      throws LogException, IOException {
    this.simulation = simulation;
    link = new FaultyLink(faults, this::crash, this::stall, simulation);
    // Batches get only their minimum, which is too small for the operator's largest deletion.
    MemoryPool memory = Pools.leaving(new MemoryPool(MEMORY), Account.CONNECTIONS, 0);
    Host host = Host.of(memory, this::failed).withClock(simulation.clock);
    DatabaseLog log =
        simulation.shared ? InterceptedLog.shared(this::call) : InterceptedLog.of(this::call);
    Store store = InProcessServer.load(log, host);
    var source =
        new Source(
            List.of(SimulatedTakeover.url(0)),
            url -> simulation.connect(url, link.to(url)),
            simulation.timing.answerMax());
    mirror = new Mirror(store, source, first, simulation.directory, simulation.timing, host);
    store.start();
    mirror.start();
    served = new InProcessServer(store, simulation.directory, mirror.service());
  }

  private void failed(Throwable failure) {
    if (!faults.crashed) {
      simulation.promises.broken(
          "an instance has ended: " + Throwables.getStackTraceAsString(failure));
    }
  }

  void crash() {
    faults.crashed = true;
    served.stopServing();
    link.breakCalls();
  }

  private void stall() {
    Deadline end = simulation.clock.after(simulation.timing.switchMax().multipliedBy(2));
    simulation.clock.runDuring(() -> {
      while (!end.hasPassed()) {
        Faults.delay(simulation.timing.retry());
      }
    });
  }

  private @Nullable Object call(Method method, Object[] arguments) throws Throwable {
    DatabaseLog database = simulation.database;
    switch (method.getName()) {
      case "close", "interrupt" -> {
        return null;
      }
      case "awaitAppend" -> {
        return simulation.awaitAppend((Duration) arguments[0]);
      }
      case "beginBulkLoadAfter" -> {
        return new BufferedBulkLoad((Head) arguments[0]);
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
  private final class BufferedBulkLoad implements BulkLoad {
    private final Head base;
    private final List<LogRow> rows = new ArrayList<>();
    private final List<MetaRow> meta = new ArrayList<>();

    BufferedBulkLoad(Head base) {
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
      synchronized (simulation.database) {
        checkAlive();
        try (BulkLoad bulkLoad = simulation.database.beginBulkLoadAfter(base)) {
          bulkLoad.add(rows, meta);
          return bulkLoad.finish(revision, compactRevision, prunedRevision);
        }
      }
    }

    @Override
    public void close() {}
  }

  private void append(Batch batch) throws LogException {
    boolean isSwitchStep =
        batch.meta().stream().anyMatch(row -> row.id().equals(MirrorRows.OWNERSHIP));
    Faults.Kind fault = isSwitchStep ? faults.step() : Faults.Kind.NONE;
    switch (fault) {
      case STALL -> stall();
      case CRASH_BEFORE -> crash();
      case LOSE_REQUEST -> throw new LogException.Unavailable("lost", new IOException());
      default -> {}
    }
    synchronized (simulation.database) {
      checkAlive();
      simulation.append(batch);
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
    mirror.close();
    served.close();
  }
}
