package dev.rowan.it.sequences;

import dev.rowan.harness.Suite;
import dev.rowan.it.Etcd;
import dev.rowan.it.Server;

/** Validates the suite itself: two etcd servers must return identical responses. */
@Suite.Etcd
final class EtcdSequenceIT extends SequenceContract {
  @Override
  protected Server startSubject() {
    return Etcd.start();
  }

  @Override
  protected int defaultSequenceCount() {
    return 5;
  }
}
