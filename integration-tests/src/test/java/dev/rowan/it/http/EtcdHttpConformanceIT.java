package dev.rowan.it.http;

import dev.rowan.harness.Suite;
import dev.rowan.it.Etcd;
import dev.rowan.it.Server;
import dev.rowan.it.conformance.Recording;
import dev.rowan.it.conformance.Transcript;
import java.util.Optional;

/**
 * Runs the HTTP conformance cases against a real etcd server, to verify that the recorded responses
 * are correct.
 */
@Suite.Etcd
final class EtcdHttpConformanceIT extends HttpConformanceContract {
  @Override
  Server startSubject() {
    return Etcd.start();
  }

  @Override
  boolean isEtcd() {
    return true;
  }

  @Override
  Optional<String> findDifference(HttpCase one, Transcript answers) {
    return Recording.differenceOfEtcd("HTTP " + one.name(), answers);
  }

  @Override
  int httpPort(Server subject) {
    return subject.port();
  }
}
