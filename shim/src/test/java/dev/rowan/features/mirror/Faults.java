package dev.rowan.features.mirror;

import java.time.Duration;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.locks.LockSupport;
import java.util.random.RandomGenerator;

/**
 * The randomly chosen faults of one instance in a simulation run. A fault may be injected into one
 * step of the mirror's takeover. A step is either a call to the source or a log append that changes
 * which store accepts writes. Thread-safe.
 */
final class Faults {
  /** The kind of fault injected into a step. */
  enum Kind {
    NONE,
    /** The step fails without taking effect. */
    LOSE_REQUEST,
    /** The step takes effect, but reports a failure. */
    LOSE_RESPONSE,
    /** The call fails, but the simulation delivers it to the source later. */
    ARRIVE_LATE,
    /** The step blocks until the takeover attempt is considered abandoned. */
    STALL,
    /** Another mirror fences the source just before the call. */
    RIVAL,
    CRASH_BEFORE,
    CRASH_AFTER
  }

  private final AtomicInteger stepsLeft = new AtomicInteger();
  private volatile Kind planned = Kind.NONE;

  /** Whether the simulated process has crashed. If so, none of its actions take effect. */
  volatile boolean crashed;

  /** Whether the source is unreachable. */
  volatile boolean cut;

  /** Whether watches on the source fail, so that the mirror falls behind. */
  volatile boolean watchesCut;

  /** Whether the next events keep arriving without being complete, as over a slow link. */
  volatile boolean eventsTrickle;

  /** The maximum delay of a watch response from the source. */
  volatile int eventMillisMax;

  /** Sleeps to simulate a slow disk or network. */
  static void delay(Duration time) {
    LockSupport.parkNanos(time.toNanos());
  }

  /** Sleeps for a random time of up to the given number of milliseconds. */
  static void delay(RandomGenerator random, int millisMax) {
    delay(Duration.ofNanos(random.nextLong(Duration.ofMillis(millisMax).toNanos() + 1)));
  }

  /** Schedules a fault for the given step. Steps are numbered from 1. */
  void plan(Kind kind, int step) {
    planned = kind;
    stepsLeft.set(step);
  }

  /** Advances to the next step, and returns the fault to inject into it. */
  Kind step() {
    return stepsLeft.decrementAndGet() == 0 ? planned : Kind.NONE;
  }

  /** Cancels the schedule, and returns whether a step had already received the fault. */
  boolean endPlan() {
    return stepsLeft.getAndSet(0) <= 0;
  }
}
