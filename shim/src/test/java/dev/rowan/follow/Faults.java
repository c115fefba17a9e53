package dev.rowan.follow;

import java.time.Duration;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.locks.LockSupport;
import java.util.random.RandomGenerator;

/**
 * The faults that a history has drawn for one instance. A switch is a sequence of steps: its calls
 * to the source, and its appends of the ownership. One of them may get a fault. Any thread.
 */
final class Faults {
  /** What happens to a step. */
  enum Kind {
    NONE,
    /** The step has no effect, and fails. */
    LOSE_REQUEST,
    /** The step has its effect, and fails. */
    LOSE_RESPONSE,
    /** A call fails, and reaches the source when the history delivers it. */
    ARRIVE_LATE,
    /** The step waits until the switch counts as abandoned. */
    STALL,
    /** Another follower fences the source before a call. */
    RIVAL,
    CRASH_BEFORE,
    CRASH_AFTER
  }

  private final AtomicInteger stepsLeft = new AtomicInteger();
  private volatile Kind planned = Kind.NONE;

  /** Whether the process is dead. Nothing that it does has an effect then. */
  volatile boolean crashed;

  /** Whether the source is out of reach. */
  volatile boolean cut;

  /** Whether watches of the source fail, so that the copy falls behind. */
  volatile boolean watchesCut;

  /** The longest delay of a response of the source's watch. */
  volatile int eventMillisMax;

  /** Stands for a slow disk or network. */
  static void delay(Duration time) {
    LockSupport.parkNanos(time.toNanos());
  }

  /** The same for a random time of at most so many milliseconds. */
  static void delay(RandomGenerator random, int millisMax) {
    delay(Duration.ofNanos(random.nextLong(Duration.ofMillis(millisMax).toNanos() + 1)));
  }

  /** Plans a fault for the step with this number, from 1. */
  void plan(Kind kind, int step) {
    planned = kind;
    stepsLeft.set(step);
  }

  /** Counts a step, and returns its fault. */
  Kind step() {
    return stepsLeft.decrementAndGet() == 0 ? planned : Kind.NONE;
  }

  /** Whether the planned fault has happened. */
  boolean happened() {
    return stepsLeft.get() <= 0;
  }
}
