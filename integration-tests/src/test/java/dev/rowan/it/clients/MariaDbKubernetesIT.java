package dev.rowan.it.clients;

import dev.rowan.it.Rowan;
import dev.rowan.it.Server;

/** Rowan over MariaDB. */
final class MariaDbKubernetesIT extends KubernetesContract {
  @Override
  Server start() {
    return Rowan.overMariaDb();
  }
}
