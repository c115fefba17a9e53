package dev.rowan.it.linearizability;

import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.function.Function;
import java.util.function.IntSupplier;

/** Faults that select quorum members by Raft role, and kill or suspend them. */
final class ProcessFaults {
  private static final int KILLS_IN_A_ROW = 2;

  private final Quorum quorum;

  private ProcessFaults(Quorum quorum) {
    this.quorum = quorum;
  }

  static List<Fault> of(Quorum quorum) {
    ProcessFaults faults = new ProcessFaults(quorum);
    return List.of(
        faults.onMember("kill the leader", quorum::leader, Instance::killFault),
        faults.onMember("kill a follower", quorum::follower, Instance::killFault),
        faults.onMember("suspend the leader", quorum::leader, Instance::suspendFault),
        faults.onMember("suspend a follower", quorum::follower, Instance::suspendFault),
        faults.killAllFault());
  }

  private Fault onMember(String name, IntSupplier which, Function<Instance, Fault> what) {
    return Fault.deferred(
        name,
        () -> {
          int number = which.getAsInt();
          return what.apply(quorum.instance(number)).withUnaffected(quorum.others(number));
        });
  }

  /**
   * Creates a fault that kills all members, and kills them again as soon as they have restarted.
   * The members are restarted in parallel, because none becomes ready until another one is running.
   */
  private Fault killAllFault() {
    List<Fault> each = quorum.instances().stream().map(Instance::killFault).toList();
    return new Fault(
        "kill all members",
        () -> {
          for (int i = 1; i < KILLS_IN_A_ROW; i++) {
            inParallel(each, Fault::begin);
            inParallel(each, Fault::end);
          }
          inParallel(each, Fault::begin);
        },
        () -> inParallel(each, Fault::end));
  }

  private static void inParallel(List<Fault> faults, Function<Fault, Runnable> what) {
    try (ExecutorService threads = Executors.newVirtualThreadPerTaskExecutor()) {
      faults.stream()
          .map(fault -> CompletableFuture.runAsync(what.apply(fault), threads))
          .toList()
          .forEach(CompletableFuture::join);
    }
  }
}
