package dev.rowan.store.access;

import com.google.protobuf.ByteString;
import dev.rowan.base.etcd.EtcdError;
import dev.rowan.base.etcd.EtcdException;
import dev.rowan.base.etcd.KeyRange;
import dev.rowan.proto.authpb.User;
import dev.rowan.proto.etcdserverpb.Compare;
import dev.rowan.proto.etcdserverpb.RangeRequest;
import dev.rowan.proto.etcdserverpb.RequestOp;
import dev.rowan.proto.etcdserverpb.TxnRequest;
import dev.rowan.store.auth.AuthState;
import dev.rowan.store.auth.AuthStore;
import dev.rowan.store.auth.SimpleTokens;
import dev.rowan.store.commit.Sequencer;
import dev.rowan.store.request.AuthCommand;
import dev.rowan.store.request.Caller;
import dev.rowan.store.request.Command;
import dev.rowan.store.request.Credentials;
import java.util.List;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * Resolves credentials to callers and checks their read permissions, using the committed state of
 * the auth store. While auth is disabled, every client may read everything, and a check costs a
 * single field read. This class is thread-safe and never blocks.
 */
public final class Authenticator {
  private final AuthStore store;
  private final @Nullable SignedTokens jwt;
  private final Sequencer sequencer;

  /**
   * Creates an authenticator.
   *
   * @param jwt the JWT settings, or null if simple tokens are used
   * @param sequencer used to record the use of simple tokens, so that other instances see it
   */
  public Authenticator(AuthStore store, @Nullable SignedTokens jwt, Sequencer sequencer) {
    this.store = store;
    this.jwt = jwt;
    this.sequencer = sequencer;
  }

  public boolean enabled() {
    return store.current().enabled();
  }

  /**
   * Returns the user with the given name for a login, or null if there is no such user.
   *
   * @throws EtcdException if auth is disabled
   */
  public @Nullable User user(String name) {
    AuthState state = store.current();
    if (!state.enabled()) {
      throw EtcdError.AUTH_NOT_ENABLED.exception();
    }
    return state.user(name);
  }

  /** Returns whether the user exists, and was added without a password. */
  public boolean isPasswordless(String name) {
    User user = store.current().user(name);
    return user != null && user.getOptions().getNoPassword();
  }

  /** Creates the command that logs in a user whose password has the given hash. */
  public Command<AuthCommand.LoggedIn> login(String name, ByteString hash) {
    return new Command.Auth<>(
        new AuthCommand.Login(name, hash, jwt == null ? SimpleTokens.randomPrefix() : ""));
  }

  /** Throws an exception unless the caller is an authenticated user or auth is disabled. */
  public void requireUser(Credentials credentials) {
    AuthState state = store.current();
    state.requireUser(caller(credentials, state));
  }

  /** Throws an exception unless the caller has the root role or auth is disabled. */
  public void requireRoot(Credentials credentials) {
    AuthState state = store.current();
    state.requireRoot(caller(credentials, state));
  }

  /**
   * Returns whether auth is known to be disabled. Always false for a shared store, because another
   * instance may have just enabled auth.
   */
  public boolean isCertainlyDisabled() {
    return !shared() && !store.current().enabled();
  }

  /**
   * Returns whether the permissions may be stale relative to the visible data. If so, reads must
   * wait (T-8).
   */
  public boolean permissionsMayBeStale() {
    return store.behind();
  }

  /**
   * Returns whether other instances may change the auth store. This instance sees such changes only
   * after a delay.
   */
  public boolean shared() {
    return store.tokens().shared();
  }

  /**
   * Returns the caller that the credentials identify. While auth is disabled, that is {@link
   * Caller#NOBODY} regardless of the credentials. Using a simple token extends its lifetime.
   *
   * @throws EtcdException if the token is invalid, or its auth revision is outdated
   */
  public Caller caller(Credentials credentials) {
    return caller(credentials, store.current());
  }

  /**
   * Returns the caller's name for log messages: the user name, or the common name of the
   * certificate. Returns an empty string if the caller is unknown.
   */
  public String nameOf(Credentials credentials) {
    if (caller(credentials) instanceof Caller.AuthenticatedUser named) {
      return named.name();
    }
    String name = credentials.commonName();
    return name == null ? "" : name;
  }

  private Caller caller(Credentials credentials, AuthState state) {
    if (credentials.ofServer()) {
      return Caller.INTERNAL;
    }
    if (!state.enabled()) {
      return Caller.NOBODY;
    }
    String token = credentials.token();
    if (token != null) {
      Caller holder = jwt == null ? holder(token, state) : jwt.holder(token);
      if (holder == null) {
        throw EtcdError.INVALID_AUTH_TOKEN.exception();
      }
      state.requireRevision(holder);
      return holder;
    }
    String name = credentials.commonName();
    return name == null
        ? Caller.NOBODY
        : new Caller.AuthenticatedUser(name, state.revision(), Caller.Proof.CERTIFICATE);
  }

  private @Nullable Caller holder(String token, AuthState state) {
    if (SimpleTokens.position(token) < 0) {
      return null;
    }
    SimpleTokens tokens = store.tokens();
    ByteString digest = SimpleTokens.digest(token);
    String user = tokens.use(digest);
    if (user == null) {
      return null;
    }
    if (tokens.claimRenewal(digest)) {
      var _ =
          sequencer
              .submit(new Command.Auth<>(new AuthCommand.RenewToken(digest)))
              .whenComplete((written, rejection) -> {
                if (rejection != null) {
                  // Retry the renewal the next time the token is used. Without a renewal, other
                  // instances would expire the token.
                  tokens.renewalFailed(digest);
                }
              });
    }
    return new Caller.AuthenticatedUser(user, state.revision(), new Caller.Proof.Token(digest));
  }

  /** Returns a permit to read the range, or throws an exception if the caller has no permission. */
  public ReadPermit permitRead(Credentials credentials, ByteString key, ByteString rangeEnd) {
    AuthState state = store.current();
    if (!state.enabled()) {
      return ReadPermit.UNCONDITIONAL;
    }
    Caller caller = caller(credentials, state);
    state.requireRead(caller, KeyRange.of(key, rangeEnd));
    return permit(caller);
  }

  /**
   * Returns a predicate that tests whether the caller may read all keys with a given prefix.
   *
   * @throws EtcdException if the caller isn't an authenticated user
   */
  public Predicate<ByteString> readablePrefixes(Credentials credentials) {
    AuthState state = store.current();
    Caller caller = caller(credentials, state);
    state.requireUser(caller);
    return prefix -> state.mayRead(caller, KeyRange.withPrefix(prefix));
  }

  /**
   * Returns a permit for a read-only transaction, which needs permission for both of its branches
   * (A-14).
   */
  public ReadPermit permitRead(Credentials credentials, TxnRequest txn) {
    AuthState state = store.current();
    if (!state.enabled()) {
      return ReadPermit.UNCONDITIONAL;
    }
    Caller caller = caller(credentials, state);
    for (Compare compare : txn.getCompareList()) {
      state.requireRead(caller, KeyRange.of(compare.getKey(), compare.getRangeEnd()));
    }
    requireReads(state, caller, txn.getSuccessList());
    requireReads(state, caller, txn.getFailureList());
    return permit(caller);
  }

  private static void requireReads(AuthState state, Caller caller, List<RequestOp> ops) {
    for (RequestOp op : ops) {
      RangeRequest range = op.getRequestRange();
      state.requireRead(caller, KeyRange.of(range.getKey(), range.getRangeEnd()));
    }
  }

  private ReadPermit permit(Caller caller) {
    return caller instanceof Caller.AuthenticatedUser named
        ? ReadPermit.of(store, named.authRevision())
        : ReadPermit.UNCONDITIONAL;
  }

  /**
   * Returns the log position to wait for before validating these credentials, or 0 if there is no
   * need to wait. The wait is needed because another instance may have just issued the token.
   */
  public long requiredLogPosition(Credentials credentials) {
    String token = credentials.token();
    return token == null || jwt != null || !shared() ? 0 : SimpleTokens.position(token);
  }
}
