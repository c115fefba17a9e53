package dev.rowan.it.sequences;

import dev.rowan.harness.Suite;
import dev.rowan.it.Etcd;
import dev.rowan.it.Server;

/** Checks the suite itself: two etcds must give equal answers. */
@Suite.Etcd
final class EtcdSequenceIT extends SequenceContract {
  @Override
  protected Server startSubject() {
    return Etcd.start();
  }

  @Override
  protected int usualSequences() {
    return 5;
  }
}
