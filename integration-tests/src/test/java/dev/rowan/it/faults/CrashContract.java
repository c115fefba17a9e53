package dev.rowan.it.faults;

import dev.rowan.it.Server;
import java.util.List;
import org.junit.jupiter.api.Test;

/** Repeatedly kills Rowan under load, and restarts it on the same data. */
abstract class CrashContract {
  private static final int ROUNDS = Integer.getInteger("rowan.crash.rounds", 3);

  /** The maximum number of acknowledged writes to wait for before each kill of the server. */
  private static final int WRITES_MAX = 1_000;

  /** Starts a server with an empty store. */
  abstract Server start();

  @Test
  void killedServerHasNoLostOrSpuriousWrites() {
    try (AuditedServer audited = AuditedServer.open(start())) {
      for (int round = 0; round < ROUNDS; round++) {
        audited.check(loadUntilKilled(audited));
      }
      audited.checkFullReplay();
    }
  }

  private static List<Write> loadUntilKilled(AuditedServer audited) {
    try (Load load = Load.untilFailure(audited.server(), audited.random())) {
      load.awaitAcknowledged(audited.random().nextInt(1, WRITES_MAX));
      audited.server().process().kill();
      List<Write> writes = load.stop();
      audited.server().process().startAgain();
      audited.resumeWatcher();
      return writes;
    }
  }
}
