package dev.rowan.it.linearizability;

import dev.rowan.harness.Flow;
import dev.rowan.harness.Flow.Mode;
import dev.rowan.harness.TcpProxy;
import dev.rowan.harness.TcpProxy.Route;
import java.util.List;
import java.util.function.Supplier;

/**
 * A temporary fault.
 *
 * @param begin injects the fault, and returns when it is in effect
 * @param end removes the fault; servers may need time to recover
 * @param unaffected the instances that must keep serving during the fault; evaluated after {@code
 *     begin}
 */
record Fault(String name, Runnable begin, Runnable end, Supplier<List<Instance>> unaffected) {
  /** Creates a fault that may affect every instance. */
  Fault(String name, Runnable begin, Runnable end) {
    this(name, begin, end, List::of);
  }

  /** Creates an instantaneous fault, which needs no action to end it. */
  static Fault instantaneous(String name, Runnable moment) {
    return new Fault(name, moment, () -> {});
  }

  /** Creates a fault that delegates to another fault. The delegate is chosen at each injection. */
  static Fault deferred(String name, Supplier<Fault> choice) {
    Chosen chosen = new Chosen(choice);
    return new Fault(
        name, chosen::begin, () -> chosen.fault.end().run(), () -> chosen.fault.unaffected().get());
  }

  /** Stores the most recently chosen fault. */
  private static final class Chosen {
    private final Supplier<Fault> choice;
    private Fault fault = instantaneous("nothing yet", () -> {});

    Chosen(Supplier<Fault> choice) {
      this.choice = choice;
    }

    void begin() {
      fault = choice.get();
      System.out.println("  " + fault.name());
      fault.begin().run();
    }
  }

  /** Returns a copy of this fault, during which the given instances must keep serving. */
  Fault withUnaffected(List<Instance> others) {
    return new Fault(name, begin, end, () -> others);
  }

  /** Returns the faults that disrupt a proxy's route, or cut all its connections. */
  static List<Fault> ofNetwork(TcpProxy proxy, Route route) {
    return List.of(
        instantaneous("network cut", proxy::cutAll),
        new Fault("network DELAY", () -> route.set(Mode.DELAY), () -> route.set(Mode.PASS)),
        new Fault("network HOLD", () -> route.set(Mode.HOLD), () -> route.set(Mode.PASS)),
        ofFlow("network loses responses", route.responses(), Mode.LOSE),
        ofFlow("network loses requests", route.requests(), Mode.HALVE));
  }

  private static Fault ofFlow(String name, Flow flow, Mode wrong) {
    return new Fault(name, () -> flow.set(wrong), () -> flow.set(Mode.PASS));
  }
}
