package dev.rowan.store.auth;

import com.google.protobuf.ByteString;
import dev.rowan.base.etcd.EtcdError;
import dev.rowan.dialects.MetaRow;
import dev.rowan.proto.authpb.Role;
import dev.rowan.proto.authpb.User;
import dev.rowan.store.request.Caller;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * The auth store, which consists of a committed state that any thread may read, and a working state
 * that the pending batch modifies. Only the sequencer's thread modifies the store. {@link #commit}
 * makes the changes visible to other threads, and {@link #rollback} undoes them.
 *
 * <p>Each change also writes its meta rows, using the same names and protobuf messages as etcd.
 */
public final class AuthStore {
  private final SimpleTokens tokens;
  private volatile AuthState published = AuthState.initial();
  private volatile boolean behind;

  /**
   * The state as of the pending batch. It is the same object as the published state until the batch
   * changes something.
   */
  private AuthState working = published;

  public AuthStore(SimpleTokens tokens) {
    this.tokens = tokens;
  }

  /** Returns the committed state. May be called from any thread. */
  public AuthState current() {
    return published;
  }

  /**
   * Returns whether the permissions may be stale. This happens while this instance catches up on
   * the log page by page, because key changes become visible with each page but permission changes
   * arrive last. May be called from any thread.
   */
  public boolean behind() {
    return behind;
  }

  /**
   * Sets the flag that {@link #behind} returns. Set it before publishing the first row that may be
   * newer than the permissions, and clear it after publishing the permissions.
   */
  public void setBehind(boolean behind) {
    this.behind = behind;
  }

  /** Returns the state including the changes of the pending batch. */
  public AuthState working() {
    return working;
  }

  public SimpleTokens tokens() {
    return tokens;
  }

  /**
   * Rejects a caller whose token is invalid as of the pending batch, because the user was deleted,
   * the password was changed, or the token has an older auth revision. Must be called on the
   * sequencer's thread.
   */
  public void requireValidToken(Caller caller) {
    working.requireRevision(caller);
    if (caller instanceof Caller.AuthenticatedUser(_, _, Caller.Proof.Token(ByteString digest))
        && tokens.userOf(digest) == null) {
      throw EtcdError.INVALID_AUTH_TOKEN.exception();
    }
  }

  private AuthState edit() {
    if (working == published) {
      working = published.copy();
    }
    return working;
  }

  void put(User user, AuthRows.Sink rows) {
    edit().put(user);
    rows.set(AuthRows.USERS, user.getName(), user.toByteString());
  }

  void removeUser(String name, AuthRows.Sink rows) {
    edit().removeUser(name);
    rows.set(AuthRows.USERS, ByteString.copyFromUtf8(name), null);
  }

  void put(Role role, AuthRows.Sink rows) {
    edit().put(role);
    rows.set(AuthRows.ROLES, role.getName(), role.toByteString());
  }

  void removeRole(String name, AuthRows.Sink rows) {
    edit().removeRole(name);
    rows.set(AuthRows.ROLES, ByteString.copyFromUtf8(name), null);
  }

  void setEnabled(boolean enabled, AuthRows.Sink rows) {
    edit().setEnabled(enabled);
    rows.set(AuthRows.AUTH, AuthRows.ENABLED, AuthRows.enabled(enabled));
  }

  /** Increments the auth revision after a change that had an effect. */
  void advanceRevision(AuthRows.Sink rows) {
    AuthState state = edit();
    state.setRevision(state.revision() + 1);
    rows.set(AuthRows.AUTH, AuthRows.REVISION, AuthRows.revision(state.revision()));
  }

  void addToken(ByteString digest, String user, AuthRows.Sink rows) {
    tokens.add(digest, user);
    writeToken(digest, user, rows);
  }

  /** Writes a token's row, so that other instances know that the token is in use. */
  void writeToken(ByteString digest, String user, AuthRows.Sink rows) {
    if (tokens.shared()) {
      rows.set(AuthRows.TOKENS, digest, ByteString.copyFromUtf8(user));
    }
  }

  void removeTokens(List<ByteString> digests, AuthRows.Sink rows) {
    for (ByteString digest : digests) {
      tokens.remove(digest);
      if (tokens.shared()) {
        rows.set(AuthRows.TOKENS, digest, null);
      }
    }
  }

  /**
   * Applies a meta row that was loaded from the log or written by another instance. Ignores rows of
   * non-auth buckets.
   */
  public void apply(MetaRow row) {
    if (!AuthRows.isAuthRow(row)) {
      return;
    }
    ByteString blob = row.blob();
    switch (row.bucket()) {
      case AuthRows.USERS -> {
        if (blob == null) {
          edit().removeUser(row.id().toStringUtf8());
        } else {
          edit().put(AuthRows.user(blob));
        }
      }
      case AuthRows.ROLES -> {
        if (blob == null) {
          edit().removeRole(row.id().toStringUtf8());
        } else {
          edit().put(AuthRows.role(blob));
        }
      }
      case AuthRows.TOKENS -> {
        if (blob == null) {
          tokens.remove(row.id());
        } else if (tokens.shared()) {
          tokens.add(row.id(), blob.toStringUtf8());
        }
      }
      default -> applySetting(row.id(), blob);
    }
  }

  /**
   * Resets the store before all its rows are reapplied. Discards the users, roles and settings, and
   * keeps only the tokens that appear in the given rows. Readers see the old state until {@link
   * #commit}, except that tokens are removed immediately.
   */
  public void reset(List<MetaRow> rows) {
    working = AuthState.initial();
    Set<ByteString> known = new HashSet<>();
    for (MetaRow row : rows) {
      if (row.bucket().equals(AuthRows.TOKENS)) {
        known.add(row.id());
      }
    }
    for (ByteString digest : tokens.all()) {
      if (!known.contains(digest)) {
        tokens.remove(digest);
      }
    }
  }

  private void applySetting(ByteString id, @Nullable ByteString blob) {
    if (blob != null && id.equals(AuthRows.ENABLED)) {
      edit().setEnabled(AuthRows.enabled(blob));
    } else if (blob != null && id.equals(AuthRows.REVISION)) {
      edit().setRevision(AuthRows.revision(blob));
    }
  }

  /** Publishes the changes once they are durable. */
  public void commit() {
    tokens.commit();
    if (working != published) {
      published = working;
    }
  }

  public void rollback() {
    tokens.rollback();
    working = published;
  }
}
