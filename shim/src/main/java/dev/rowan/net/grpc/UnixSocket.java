package dev.rowan.net.grpc;

import dev.rowan.base.etcd.StartException;
import dev.rowan.support.SocketFiles;
import java.io.IOException;

/** Creates and removes the files of the clients' unix sockets. */
final class UnixSocket {
  private UnixSocket() {}

  /**
   * Removes a socket whose process is gone.
   *
   * @throws StartException if another process listens there, or if the file is not a socket
   */
  static void removeStale(ListenAddress address) throws StartException {
    try {
      SocketFiles.removeStale(address.path());
    } catch (IOException e) {
      throw address.cannotListen(e);
    }
  }

  /** Restricts the socket to its owner. */
  static void restrict(ListenAddress address) throws StartException {
    try {
      SocketFiles.restrict(address.path());
    } catch (IOException e) {
      throw address.cannotListen(e);
    }
  }

  /** Removes a closed socket, unless another process has taken its name meanwhile. */
  static void remove(ListenAddress address) {
    SocketFiles.remove(address.path());
  }
}
