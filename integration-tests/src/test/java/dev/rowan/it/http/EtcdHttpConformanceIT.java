package dev.rowan.it.http;

import dev.rowan.harness.Suite;
import dev.rowan.it.Etcd;
import dev.rowan.it.Server;
import dev.rowan.it.conformance.Recording;
import dev.rowan.it.conformance.Transcript;
import java.util.Optional;

/** A real etcd, which shows that the recordings are true. */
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
  Optional<String> judge(HttpCase one, Transcript answers) {
    return Recording.differenceOfEtcd("HTTP " + one.name(), answers);
  }

  @Override
  int httpPort(Server subject) {
    return subject.port();
  }
}
