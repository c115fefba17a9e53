package dev.rowan.it.agent;

import java.io.IOException;
import java.io.InterruptedIOException;
import java.nio.channels.FileChannel;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Clock;
import java.time.Instant;
import java.time.ZoneId;
import java.time.ZoneOffset;
import org.jspecify.annotations.Nullable;

/**
 * Simulates a skewed clock and a slow disk in a server under test. Instrumented classes call these
 * methods instead of the originals.
 */
public final class FaultyCalls {
  /** The settings, which are installed before any other server class is loaded. */
  private static volatile @Nullable FaultSettings settings;

  private FaultyCalls() {}

  static void install(FaultSettings shared) {
    settings = shared;
  }

  private static FaultSettings settings() {
    FaultSettings now = settings;
    if (now == null) {
      throw new IllegalStateException("the agent has not started");
    }
    return now;
  }

  /** Replaces {@link System#currentTimeMillis}. */
  public static long currentTimeMillis() {
    return System.currentTimeMillis() + offsetMillis();
  }

  /** Replaces {@link Instant#now()}. */
  public static Instant now() {
    return Instant.now().plusMillis(offsetMillis());
  }

  private static long offsetMillis() {
    long offset = settings().clockMillis();
    if (offset != 0) {
      settings().countClock();
    }
    return offset;
  }

  /** Replaces {@link Clock#systemUTC}. */
  public static Clock clock() {
    return new SkewedClock(ZoneOffset.UTC);
  }

  /** Replaces {@link Clock#systemDefaultZone}. */
  public static Clock localClock() {
    return new SkewedClock(ZoneId.systemDefault());
  }

  private static final class SkewedClock extends Clock {
    private final ZoneId zone;

    SkewedClock(ZoneId zone) {
      this.zone = zone;
    }

    @Override
    public ZoneId getZone() {
      return zone;
    }

    @Override
    public Clock withZone(ZoneId other) {
      return new SkewedClock(other);
    }

    @Override
    public Instant instant() {
      return now();
    }
  }

  /**
   * Replaces {@link FileChannel#force}. The data becomes durable only after the simulated disk
   * latency has elapsed.
   */
  public static void force(FileChannel channel, boolean metadata) throws IOException {
    long millis = settings().forceMillis();
    if (millis > 0) {
      settings().countForce();
      try {
        Thread.sleep(millis);
      } catch (InterruptedException e) {
        Thread.currentThread().interrupt();
        throw (IOException) new InterruptedIOException("interrupted at the slow disk").initCause(e);
      }
    }
    channel.force(metadata);
  }

  /** Replaces {@link Connection#commit}. */
  public static void commit(Connection connection) throws SQLException {
    long millis = settings().commitMillis();
    if (millis > 0) {
      try {
        Thread.sleep(millis);
      } catch (InterruptedException e) {
        Thread.currentThread().interrupt();
      }
    }
    connection.commit();
  }
}
