package dev.rowan.it.http;

import dev.rowan.it.Rowan;
import dev.rowan.it.Server;

/** A follower of a quorum of three. */
final class QuorumHttpConformanceIT extends HttpConformanceContract {
  private static final int MEMBERS = 3;

  @Override
  Server startSubject() {
    return Server.follower(Rowan.quorum(MEMBERS));
  }

  @Override
  int httpPort(Server subject) {
    return subject.port();
  }
}
