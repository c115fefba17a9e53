package dev.rowan.store.request;

import com.google.protobuf.ByteString;

/**
 * The identity on whose behalf a request is executed: a user, an anonymous client, or the server
 * itself.
 */
public sealed interface Caller {
  /** An anonymous caller: either the client sent no credentials, or auth is disabled. */
  Caller NOBODY = Unnamed.NOBODY;

  /**
   * The server itself, which has all permissions. A client request never resolves to this caller.
   */
  Caller INTERNAL = Unnamed.INTERNAL;

  /**
   * An authenticated user.
   *
   * @param authRevision the auth revision for which the user's authentication is valid
   * @param proof how the user was authenticated; it may become invalid while the request is queued
   */
  record AuthenticatedUser(String name, long authRevision, Proof proof) implements Caller {}

  /**
   * The way in which a user was authenticated, which determines how long the authentication remains
   * valid.
   */
  sealed interface Proof {
    /** A client certificate. Changes to the auth store don't invalidate it. */
    Proof CERTIFICATE = Stateless.CERTIFICATE;

    /** A JSON web token, which is valid for only one auth revision. */
    Proof SIGNED = Stateless.SIGNED;

    /**
     * A simple token, which is valid until it expires or is removed.
     *
     * @param digest the digest of the token
     */
    record Token(ByteString digest) implements Proof {}

    /** The authentication methods for which the server keeps no state. */
    enum Stateless implements Proof {
      CERTIFICATE,
      SIGNED
    }
  }

  /** Callers that have no user name. */
  enum Unnamed implements Caller {
    NOBODY,
    INTERNAL
  }
}
