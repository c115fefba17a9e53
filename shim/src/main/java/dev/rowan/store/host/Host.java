package dev.rowan.store.host;

import dev.rowan.base.etcd.Version;
import dev.rowan.base.memory.MemoryPool;
import dev.rowan.telemetry.metrics.Metrics;
import java.util.concurrent.Executor;
import java.util.concurrent.ThreadFactory;
import java.util.function.Consumer;
import java.util.function.Supplier;

/**
 * The resources that a store needs from the application that runs it.
 *
 * @param threads creates the store's threads. The store names, starts and stops them
 * @param metrics the metrics of this store, which are not shared with other stores
 * @param loop supplies the executor on which a call from the current thread resumes after waiting
 * @param failed receives a fatal error, on one of the store's threads. The host must then close the
 *     store from another thread, or terminate the process
 */
public record Host(
    ThreadFactory threads,
    Clock clock,
    MemoryPool memory,
    Metrics metrics,
    Supplier<Executor> loop,
    Consumer<Throwable> failed) {

  /** Returns a host that has no event loops and has its own private metrics. */
  public static Host of(MemoryPool memory, Consumer<Throwable> failed) {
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

  /** Creates a named thread without starting it. */
  public Thread named(String name, Runnable task) {
    Thread thread = threads.newThread(task);
    thread.setName(name);
    return thread;
  }
}
