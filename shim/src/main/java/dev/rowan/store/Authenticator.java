package dev.rowan.store;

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
 * Turns credentials into callers, and checks what they may read, by the committed state of the auth
 * store. While auth is off, everybody may read everything, and a check costs one field read. Safe
 * for any thread; never blocks.
 */
public final class Authenticator {
  private final AuthStore store;
  private final StoreConfig.@Nullable SignedTokens jwt;
  private final Sequencer sequencer;

  /**
   * Makes an authenticator.
   *
   * @param jwt null if tokens are simple
   * @param sequencer records the use of simple tokens for other instances
   */
  Authenticator(AuthStore store, StoreConfig.@Nullable SignedTokens jwt, Sequencer sequencer) {
    this.store = store;
    this.jwt = jwt;
    this.sequencer = sequencer;
  }

  public boolean enabled() {
    return store.current().enabled();
  }

  /**
   * Finds a user who wants to log in; null if there is none.
   *
   * @throws EtcdException if auth is off
   */
  public @Nullable User user(String name) {
    AuthState state = store.current();
    if (!state.enabled()) {
      throw EtcdError.AUTH_NOT_ENABLED.exception();
    }
    return state.user(name);
  }

  /** Makes the command that logs in a user whose password has this hash. */
  public Command<AuthCommand.LoggedIn> login(String name, ByteString hash) {
    return new Command.Auth<>(
        new AuthCommand.Login(name, hash, jwt == null ? SimpleTokens.letters() : ""));
  }

  /** Throws the rejection unless the caller is a user, or auth is off. */
  public void requireUser(Credentials credentials) {
    AuthState state = store.current();
    state.requireUser(caller(credentials, state));
  }

  /** Throws the rejection unless the caller has the role root, or auth is off. */
  public void requireRoot(Credentials credentials) {
    AuthState state = store.current();
    state.requireRoot(caller(credentials, state));
  }

  /** Whether auth is certainly off, because no other instance can have switched it on. */
  public boolean off() {
    return !shared() && !store.current().enabled();
  }

  /** Whether readable rows may be newer than the known permissions. Reads then wait (T-8). */
  boolean behind() {
    return store.behind();
  }

  /** Whether other instances may change the auth store, which this one then learns later. */
  public boolean shared() {
    return store.tokens().shared();
  }

  /**
   * The caller with these credentials, whatever they are {@link Caller#NOBODY} while auth is off
   * . Using a simple token extends its life.
   *
   * @throws EtcdException if the token is invalid, or its auth revision is old
   */
  Caller caller(Credentials credentials) {
    return caller(credentials, store.current());
  }

  /** Who calls, for the log: a user, or the common name of a certificate. Empty if unknown. */
  public String nameOf(Credentials credentials) {
    if (caller(credentials) instanceof Caller.Named named) {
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
        : new Caller.Named(name, state.revision(), Caller.Proof.CERTIFICATE);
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
                  // The token's next use tries again, so that other instances don't expire it.
                  tokens.renewalFailed(digest);
                }
              });
    }
    return new Caller.Named(user, state.revision(), new Caller.Proof.Token(digest));
  }

  /** Permits reading a range, or throws the rejection. */
  public ReadPermit permitRead(Credentials credentials, ByteString key, ByteString rangeEnd) {
    AuthState state = store.current();
    if (!state.enabled()) {
      return ReadPermit.FREE;
    }
    Caller caller = caller(credentials, state);
    state.requireRead(caller, KeyRange.of(key, rangeEnd));
    return permit(caller);
  }

  /**
   * Tells prefixes whose keys the caller may all read from the others.
   *
   * @throws EtcdException if the caller isn't a user
   */
  public Predicate<ByteString> readablePrefixes(Credentials credentials) {
    AuthState state = store.current();
    Caller caller = caller(credentials, state);
    state.requireUser(caller);
    return prefix -> state.mayRead(caller, KeyRange.withPrefix(prefix));
  }

  /** Permits a read-only transaction, which needs permission for both of its branches. */
  ReadPermit permitRead(Credentials credentials, TxnRequest txn) {
    AuthState state = store.current();
    if (!state.enabled()) {
      return ReadPermit.FREE;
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
    return caller instanceof Caller.Named named
        ? ReadPermit.of(store, named.authRevision())
        : ReadPermit.FREE;
  }

  /**
   * The position up to which this instance must have read the log to know these credentials, since
   * another instance may have just issued the token. 0 if no position matters.
   */
  public long positionToKnow(Credentials credentials) {
    String token = credentials.token();
    return token == null || jwt != null || !shared() ? 0 : SimpleTokens.position(token);
  }
}
