package dev.rowan.store.request;

import com.google.protobuf.ByteString;

/** On whose behalf the server acts: a user, nobody, or the server itself. */
public sealed interface Caller {
  /** No user: the client sent no credentials, or auth is disabled. */
  Caller NOBODY = Unnamed.NOBODY;

  /** The server itself, which may do everything. No request of a client leads to it. */
  Caller INTERNAL = Unnamed.INTERNAL;

  /**
   * An authenticated user.
   *
   * @param authRevision the auth revision for which the proof holds
   * @param proof may become invalid while the request waits
   */
  record Named(String name, long authRevision, Proof proof) implements Caller {}

  /** How a user was authenticated, which decides how long that holds. */
  sealed interface Proof {
    /** A client certificate. Changes of the auth store don't invalidate it. */
    Proof CERTIFICATE = Stateless.CERTIFICATE;

    /** A JSON web token. It holds for one auth revision. */
    Proof SIGNED = Stateless.SIGNED;

    /**
     * A simple token. It holds until it expires or is removed.
     *
     * @param digest the token's
     */
    record Token(ByteString digest) implements Proof {}

    /** Proofs for which the server keeps no state. */
    enum Stateless implements Proof {
      CERTIFICATE,
      SIGNED
    }
  }

  /** Callers without a name. */
  enum Unnamed implements Caller {
    NOBODY,
    INTERNAL
  }
}
