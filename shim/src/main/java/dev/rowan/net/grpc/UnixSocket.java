package dev.rowan.net.grpc;

import dev.rowan.base.etcd.StartException;
import dev.rowan.support.SocketFiles;
import java.io.IOException;

/** Manages the files of the unix sockets that clients connect to. */
final class UnixSocket {
  private UnixSocket() {}

  /**
   * Removes a socket file left behind by a process that has exited.
   *
   * @throws StartException if another process is listening on the socket, or if the file is not a
   *     socket
   */
  static void removeStale(ListenAddress address) throws StartException {
    try {
      SocketFiles.removeStale(address.path());
    } catch (IOException e) {
      throw address.cannotListen(e);
    }
  }

  /** Makes the socket accessible only to its owner. */
  static void restrict(ListenAddress address) throws StartException {
    try {
      SocketFiles.restrict(address.path());
    } catch (IOException e) {
      throw address.cannotListen(e);
    }
  }

  /**
   * Removes the file of a closed socket, unless another process has bound the same path in the
   * meantime.
   */
  static void remove(ListenAddress address) {
    SocketFiles.remove(address.path());
  }
}
