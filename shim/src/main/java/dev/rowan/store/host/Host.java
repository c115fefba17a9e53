package dev.rowan.store.host;

import dev.rowan.base.etcd.Version;
import dev.rowan.telemetry.metrics.Metrics;
import java.util.concurrent.Executor;
import java.util.concurrent.ThreadFactory;
import java.util.function.Consumer;
import java.util.function.Supplier;

/**
 * What a store needs from the program that runs it.
 *
 * @param threads makes the store's threads. The store names, starts and ends them
 * @param metrics of this store alone
 * @param loop the executor on which a waiting call of the current thread continues
 * @param failed receives the error after which the store cannot continue, on one of the store's
 *     threads. The host must then close the store from another thread, or end the process
 */
public record Host(
    ThreadFactory threads,
    Clock clock,
    MemoryBudget memory,
    Metrics metrics,
    Supplier<Executor> loop,
    Consumer<Throwable> failed) {

  /** A host without event loops, whose metrics nobody else has. */
  public static Host of(MemoryBudget memory, Consumer<Throwable> failed) {
    return new Host(
        Thread::new,
        Clock.SYSTEM,
        memory,
        new Metrics(Version.rowan()),
        () -> Runnable::run,
        failed);
  }

  public Host withClock(Clock other) {
    return new Host(threads, other, memory, metrics, loop, failed);
  }

  /** Makes a thread that is not started yet. */
  public Thread named(String name, Runnable task) {
    Thread thread = threads.newThread(task);
    thread.setName(name);
    return thread;
  }
}
