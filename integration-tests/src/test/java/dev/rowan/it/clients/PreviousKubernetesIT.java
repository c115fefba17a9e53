package dev.rowan.it.clients;

import dev.rowan.harness.Suite;
import dev.rowan.it.GoProgram;
import dev.rowan.it.Rowan;
import dev.rowan.it.Server;
import java.io.IOException;

/**
 * Runs the Kubernetes tests with Kubernetes 1.36, which paginates lists instead of streaming them.
 * By default, the current kube-apiserver emulates that version; {@code
 * -Drowan.kubernetes.previous=true} builds and runs the real one.
 */
@Suite.Clients
final class PreviousKubernetesIT extends KubernetesContract {
  @Override
  Server start() {
    return Rowan.overPostgres();
  }

  @Override
  KubeApiserver startApiserver(Server store) throws IOException {
    return Boolean.getBoolean("rowan.kubernetes.previous")
        ? KubeApiserver.start(GoProgram.KUBE_APISERVER_1_36, store, LONG_WATCH_HISTORY)
        : KubeApiserver.start(
            GoProgram.KUBE_APISERVER, store, LONG_WATCH_HISTORY, "--emulated-version=1.36");
  }

  @Override
  boolean shouldStreamLists() {
    return false;
  }
}
