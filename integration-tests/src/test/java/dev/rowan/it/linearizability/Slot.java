package dev.rowan.it.linearizability;

import dev.rowan.it.Server;

/**
 * The addresses of a quorum member. A replacement member reuses them.
 *
 * @param number the slot's number, starting at 0
 * @param port the client port
 * @param peerPort the peer port
 * @param peerUrl the URL that the other members connect to
 */
record Slot(int number, int port, int peerPort, String peerUrl) {
  /** Starts a member in a slot. */
  @FunctionalInterface
  interface Start {
    /**
     * Starts a member with an empty data directory, and returns without waiting for it to be ready.
     *
     * @param cluster all members, as in --initial-cluster
     * @param state "new" or "existing", as in --initial-cluster-state
     */
    Server member(Slot slot, String cluster, String state);
  }

  String name() {
    return "m" + number;
  }

  /** Returns this member's entry in --initial-cluster. */
  String clusterEntry() {
    return name() + "=" + peerUrl;
  }
}
