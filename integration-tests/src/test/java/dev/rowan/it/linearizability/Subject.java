package dev.rowan.it.linearizability;

import java.util.List;

/**
 * The system under test: the instances that serve one initially empty store, and the faults that
 * can be injected.
 *
 * @param stop stops all processes
 */
record Subject(List<Instance> instances, List<Fault> faults, Runnable stop)
    implements AutoCloseable {
  @Override
  public void close() {
    stop.run();
  }
}
