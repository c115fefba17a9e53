package dev.rowan.it.backup;

import static org.awaitility.Awaitility.await;

import dev.rowan.it.Scrape;
import dev.rowan.it.Server;

/** Helpers that wait for a server's continuous backup to make progress. */
final class BackupWaits {
  private BackupWaits() {}

  /** Waits until the archive contains every write that was acknowledged before this call. */
  static void awaitCaughtUp(Server writer) {
    awaitGeneration(writer);
    long began = System.nanoTime();
    await()
        .until(() -> {
          double waited = (System.nanoTime() - began) / 1e9;
          return Scrape.of(writer.port()).value("rowan_backup_lag_seconds") + 0.01 < waited;
        });
  }

  static void awaitGeneration(Server writer) {
    awaitPositive(writer, "rowan_backup_oldest_restorable_timestamp_seconds");
  }

  static void awaitPositive(Server server, String series) {
    await().until(() -> Scrape.of(server.port()).value(series) > 0);
  }
}
