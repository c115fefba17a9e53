package dev.rowan.it.agent;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.MappedByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.channels.FileChannel.MapMode;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.time.Duration;

/**
 * Fault settings and counters in a memory-mapped file, shared by the test and the server's JVM. The
 * test writes the settings. The server reads them on each call, and counts the affected calls.
 * Thread-safe.
 */
public final class FaultSettings {
  private static final int CLOCK_MILLIS = 0;
  private static final int FORCE_MILLIS = 8;
  private static final int COMMIT_MILLIS = 16;
  private static final int CLOCKS = 24;
  private static final int FORCES = 32;
  private static final int BYTES = 40;

  private final MappedByteBuffer numbers;

  private FaultSettings(MappedByteBuffer numbers) {
    this.numbers = numbers;
  }

  /** Maps the settings file into memory, creating it if it doesn't exist. */
  public static FaultSettings open(Path file) {
    try (FileChannel channel =
        FileChannel.open(
            file, StandardOpenOption.CREATE, StandardOpenOption.READ, StandardOpenOption.WRITE)) {
      return new FaultSettings(channel.map(MapMode.READ_WRITE, 0, BYTES));
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  /** Sets the offset of the server's wall clock. */
  public void setClockOffset(Duration offset) {
    numbers.putLong(CLOCK_MILLIS, offset.toMillis());
  }

  long clockMillis() {
    return numbers.getLong(CLOCK_MILLIS);
  }

  /**
   * Sets the simulated disk latency of the server.
   *
   * @param force the delay added to each fsync of a file
   * @param commit the delay added to each JDBC commit
   */
  public void setDiskDelays(Duration force, Duration commit) {
    numbers.putLong(FORCE_MILLIS, force.toMillis());
    numbers.putLong(COMMIT_MILLIS, commit.toMillis());
  }

  long forceMillis() {
    return numbers.getLong(FORCE_MILLIS);
  }

  long commitMillis() {
    return numbers.getLong(COMMIT_MILLIS);
  }

  /** Returns how many times the server has read a skewed clock. */
  public long skewedClockReads() {
    return numbers.getLong(CLOCKS);
  }

  synchronized void countClock() {
    numbers.putLong(CLOCKS, skewedClockReads() + 1);
  }

  /** Returns how many of the server's fsyncs were delayed. */
  public long delayedForces() {
    return numbers.getLong(FORCES);
  }

  synchronized void countForce() {
    numbers.putLong(FORCES, delayedForces() + 1);
  }
}
