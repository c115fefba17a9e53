package dev.rowan.base.etcd;

import io.grpc.Status;
import io.grpc.Status.Code;
import java.util.Locale;

/**
 * The errors of etcd's API. Clients recognise them by their message, so both the message and the
 * code are exactly the same as in etcd (docs/dev/contract.md, "Table of errors").
 */
// Status and EtcdException have no setters; they just aren't annotated as immutable.
@SuppressWarnings("ImmutableEnumChecker")
public enum EtcdError {
  EMPTY_KEY(Code.INVALID_ARGUMENT, "etcdserver: key is not provided"),
  KEY_NOT_FOUND(Code.INVALID_ARGUMENT, "etcdserver: key not found"),
  VALUE_PROVIDED(Code.INVALID_ARGUMENT, "etcdserver: value is provided"),
  LEASE_PROVIDED(Code.INVALID_ARGUMENT, "etcdserver: lease is provided"),
  TOO_MANY_OPS(Code.INVALID_ARGUMENT, "etcdserver: too many operations in txn request"),
  DUPLICATE_KEY(Code.INVALID_ARGUMENT, "etcdserver: duplicate key given in txn request"),
  INVALID_SORT_OPTION(Code.INVALID_ARGUMENT, "etcdserver: invalid sort option"),
  REQUEST_TOO_LARGE(Code.INVALID_ARGUMENT, "etcdserver: request is too large"),
  BAD_MEMBER_URLS(Code.INVALID_ARGUMENT, "etcdserver: given member URLs are invalid"),
  DOWNGRADE_FORMAT(Code.INVALID_ARGUMENT, "etcdserver: wrong downgrade target version format"),
  DOWNGRADE_TARGET(Code.INVALID_ARGUMENT, "etcdserver: invalid downgrade target version"),
  CLIENT_VERSION(Code.INVALID_ARGUMENT, "etcdserver: invalid client api version"),
  COMPACTED(Code.OUT_OF_RANGE, "etcdserver: mvcc: required revision has been compacted"),
  FUTURE_REVISION(Code.OUT_OF_RANGE, "etcdserver: mvcc: required revision is a future revision"),
  NO_SPACE(Code.RESOURCE_EXHAUSTED, "etcdserver: mvcc: database space exceeded"),
  /** etcd declares this error as ResourceExhausted, but sends it as Unknown (C-12). */
  TOO_MANY_REQUESTS(Code.UNKNOWN, "etcdserver: too many requests"),
  LEASE_NOT_FOUND(Code.NOT_FOUND, "etcdserver: requested lease not found"),
  LEASE_EXISTS(Code.FAILED_PRECONDITION, "etcdserver: lease already exists"),
  LEASE_TTL_TOO_LARGE(Code.OUT_OF_RANGE, "etcdserver: too large lease TTL"),
  MEMBER_NOT_FOUND(Code.NOT_FOUND, "etcdserver: member not found"),
  MEMBER_EXISTS(Code.FAILED_PRECONDITION, "etcdserver: member ID already exist"),
  PEER_URL_EXISTS(Code.FAILED_PRECONDITION, "etcdserver: Peer URLs already exists"),
  TOO_MANY_LEARNERS(Code.FAILED_PRECONDITION, "etcdserver: too many learner members in cluster"),
  NO_LEARNER(Code.FAILED_PRECONDITION, "etcdserver: can only promote a learner member"),
  LEARNER_NOT_READY(
      Code.FAILED_PRECONDITION,
      "etcdserver: can only promote a learner member which is in sync with leader"),
  NOT_FOR_LEARNERS(Code.FAILED_PRECONDITION, "etcdserver: rpc not supported for learner"),
  NOT_LEADER(Code.FAILED_PRECONDITION, "etcdserver: not leader"),
  BAD_TRANSFEREE(Code.FAILED_PRECONDITION, "etcdserver: bad leader transferee"),
  DOWNGRADE_IN_PROGRESS(
      Code.FAILED_PRECONDITION, "etcdserver: cluster has a downgrade job in progress"),
  /** etcd declares this error as FailedPrecondition, but sends it as Unknown (C-12). */
  TOO_FEW_MEMBERS(
      Code.UNKNOWN, "etcdserver: re-configuration failed due to not enough started members"),
  UNHEALTHY(Code.UNAVAILABLE, "etcdserver: unhealthy cluster"),
  NO_LEADER(Code.UNAVAILABLE, "etcdserver: no leader"),
  TRANSFER_TIMED_OUT(Code.UNKNOWN, "etcdserver: request timed out, leader transfer took too long"),
  UNKNOWN_METHOD(Code.UNKNOWN, "etcdserver: unknown method"),
  STOPPED(Code.UNAVAILABLE, "etcdserver: server stopped"),
  TIMED_OUT(Code.UNAVAILABLE, "etcdserver: request timed out"),
  TIMED_OUT_LEADER_FAILED(
      Code.UNAVAILABLE, "etcdserver: request timed out, possibly due to previous leader failure"),
  TIMED_OUT_CONNECTION_LOST(
      Code.UNAVAILABLE, "etcdserver: request timed out, possibly due to connection lost"),
  /** The request wasn't executed because there was no leader. etcd's clients retry immediately. */
  NO_LEADER_IN_TIME(Code.DEADLINE_EXCEEDED, "context deadline exceeded"),
  CORRUPT(Code.DATA_LOSS, "etcdserver: corrupt cluster"),
  STREAM_SORTED(Code.UNIMPLEMENTED, "RangeStream does not support custom sort orders"),
  STREAM_FILTERED(Code.UNIMPLEMENTED, "RangeStream does not support revision filters"),
  USER_EMPTY(Code.INVALID_ARGUMENT, "etcdserver: user name is empty"),
  ROLE_EMPTY(Code.INVALID_ARGUMENT, "etcdserver: role name is empty"),
  AUTH_FAILED(
      Code.INVALID_ARGUMENT, "etcdserver: authentication failed, invalid user ID or password"),
  PERMISSION_NOT_GIVEN(Code.INVALID_ARGUMENT, "etcdserver: permission not given"),
  INVALID_AUTH_MANAGEMENT(Code.INVALID_ARGUMENT, "etcdserver: invalid auth management"),
  AUTH_OLD_REVISION(Code.INVALID_ARGUMENT, "etcdserver: revision of auth store is old"),
  ROOT_USER_MISSING(Code.FAILED_PRECONDITION, "etcdserver: root user does not exist"),
  ROOT_ROLE_MISSING(Code.FAILED_PRECONDITION, "etcdserver: root user does not have root role"),
  USER_EXISTS(Code.FAILED_PRECONDITION, "etcdserver: user name already exists"),
  USER_NOT_FOUND(Code.FAILED_PRECONDITION, "etcdserver: user name not found"),
  ROLE_EXISTS(Code.FAILED_PRECONDITION, "etcdserver: role name already exists"),
  ROLE_NOT_FOUND(Code.FAILED_PRECONDITION, "etcdserver: role name not found"),
  ROLE_NOT_GRANTED(Code.FAILED_PRECONDITION, "etcdserver: role is not granted to the user"),
  PERMISSION_NOT_GRANTED(
      Code.FAILED_PRECONDITION, "etcdserver: permission is not granted to the role"),
  AUTH_NOT_ENABLED(Code.FAILED_PRECONDITION, "etcdserver: authentication is not enabled"),
  PERMISSION_DENIED(Code.PERMISSION_DENIED, "etcdserver: permission denied"),
  INVALID_AUTH_TOKEN(Code.UNAUTHENTICATED, "etcdserver: invalid auth token"),
  /**
   * etcd has no specific status code for this error and the next two, and sends them as Unknown
   * (C-12).
   */
  NO_PASSWORD_USER(
      Code.UNKNOWN, "auth: authentication failed, password was given for no password user"),
  PASSWORD_TOO_LONG(Code.UNKNOWN, "bcrypt: password length exceeds 72 bytes"),
  VERIFY_ONLY(Code.UNKNOWN, "auth: token signing attempted with verify-only key"),
  /** Specific to Rowan: etcd crashes on an unknown alarm action (M-2). */
  UNKNOWN_ALARM_ACTION(Code.INVALID_ARGUMENT, "rowan: unknown action in an alarm request"),
  /**
   * Specific to Rowan: a member can't be added to a server without peers, whereas etcd allows this.
   */
  NO_PEERS(
      Code.FAILED_PRECONDITION,
      "rowan: this server has no peers. On SQLite, restart it once with --initial-cluster"
          + " NAME=PEER_URL and --listen-peer-urls, with the same --data-dir; then add members."
          + " On PostgreSQL, MySQL or MariaDB, start more servers with the same --endpoint"),
  /**
   * Specific to Rowan, which writes a snapshot to a temporary file first. etcd streams its database
   * file directly, and needs no extra disk space.
   */
  SNAPSHOT_NO_SPACE(
      Code.RESOURCE_EXHAUSTED,
      "rowan: no room on the server's disk for the snapshot, which is written there first"),
  /** Specific to Rowan: SQL databases limit the length of indexed values, whereas etcd doesn't. */
  NAME_TOO_LONG(
      Code.INVALID_ARGUMENT, "rowan: the name of a user or role is longer than 2500 bytes"),
  /** Specific to Rowan: a response of the JSON gateway doesn't fit into memory. */
  JSON_TOO_LARGE(
      Code.RESOURCE_EXHAUSTED,
      "rowan: the response is too large for JSON: request less data, or use gRPC"),
  /**
   * Specific to Rowan, which rejects requests from web pages of other origins. etcd accepts any
   * origin.
   */
  OTHER_ORIGIN(
      Code.PERMISSION_DENIED,
      "rowan: the request's origin is not this server, and is not listed in --cors"),
  /** Specific to Rowan: the database can't store a value that the request contains. */
  REFUSED(
      Code.INVALID_ARGUMENT,
      "rowan: the database refuses what the request contains, see the server's log"),
  /**
   * Specific to Rowan: a mirror rejects authentication changes and downgrades, because its users
   * and version must match those of its source.
   */
  NOT_OWNER(
      Code.FAILED_PRECONDITION,
      "rowan: this store is a mirror, or is frozen. Make this change after running rowan switch"),
  /**
   * Specific to Rowan: the ownership (the right to accept writes) moved between the mirror and its
   * source. The command had no effect and is routed again, so this error is never sent to a client.
   */
  OWNER_CHANGED(Code.UNAVAILABLE, "rowan: the store's owner has changed"),
  /** Indicates a bug in Rowan. The server's log contains the details. */
  INTERNAL(Code.INTERNAL, "rowan: internal error, see the server's log");

  private final Status status;
  private final EtcdException exception;

  EtcdError(Code code, String text) {
    status = code.toStatus().withDescription(text);
    exception = new EtcdException(this);
  }

  public Status status() {
    return status;
  }

  /** Returns the shared exception instance for this error, which has no stack trace. */
  public EtcdException exception() {
    return exception;
  }

  public String text() {
    return String.valueOf(status.getDescription());
  }

  /**
   * Returns the code and the message in the format in which Go's gRPC library prints a status. Some
   * clients parse this text (W-5).
   */
  public String goText() {
    StringBuilder code = new StringBuilder();
    for (String word : status.getCode().name().split("_", -1)) {
      code.append(word.charAt(0)).append(word.substring(1).toLowerCase(Locale.ROOT));
    }
    return "rpc error: code = " + code + " desc = " + text();
  }
}
