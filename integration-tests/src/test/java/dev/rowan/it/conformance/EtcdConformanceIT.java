package dev.rowan.it.conformance;

import dev.rowan.harness.Suite;
import dev.rowan.it.Etcd;
import dev.rowan.it.Server;
import java.util.Optional;

/**
 * Runs the conformance cases against a real etcd server, to verify that the recorded responses are
 * correct.
 */
@Suite.Etcd
final class EtcdConformanceIT extends ConformanceContract {
  @Override
  protected Server startSubject(String... flags) {
    return Etcd.start(flags);
  }

  @Override
  protected Optional<String> findDifference(Case one, Transcript answers) {
    return Recording.differenceOfEtcd(one.name(), answers);
  }
}
