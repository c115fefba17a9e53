package dev.rowan.it.linearizability;

import dev.rowan.harness.Suite;
import dev.rowan.it.Rowan;
import dev.rowan.it.Server;
import java.util.List;

/** Runs the linearizability test against Rowan on SQLite. */
@Suite.Quick
@Suite.Seeds
final class SqliteLinearizabilityIT extends LinearizabilityContract {
  @Override
  int defaultSeconds() {
    return 5;
  }

  @Override
  Subject start() {
    Server server = Rowan.optimised(Rowan.newFile(), FLAGS);
    Instance instance = new Instance(0, server);
    return new Subject(
        List.of(instance), List.of(instance.killFault(), instance.suspendFault()), server::close);
  }
}
