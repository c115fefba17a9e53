package dev.rowan.store.auth;

import com.google.protobuf.ByteString;
import com.google.protobuf.UnsafeByteOperations;
import dev.rowan.support.Digests;
import java.nio.charset.StandardCharsets;
import java.security.MessageDigest;
import java.security.SecureRandom;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/**
 * The set of valid simple tokens. A token consists of sixteen random letters, a dot, and the
 * log position at which it was issued. Another instance can validate the token once it has read the
 * log up to that position. A token expires one TTL after its last use. Only the digests of tokens
 * are stored.
 *
 * <p>Any thread may use a token. Only the sequencer's thread adds and removes tokens, and {@link
 * #rollback} undoes its changes since the last {@link #commit}. Other threads see these changes
 * immediately. That is harmless, because no client receives a token before the commit, and a
 * removed token is merely rejected slightly early.
 *
 * <p>With a shared log, each token is also stored as a meta row. Using a token rewrites its row
 * only if the row is at least half a TTL old, so other instances don't see earlier uses. To allow
 * for those uses, every instance keeps a token valid for 1.5 TTLs after its row was written.
 *
 * <pre>
 * TTL 10 s      0        4              10     14             15
 * instance A    issued   .              .      .              expires everywhere
 * instance B    .        used           .      last use + TTL .
 * </pre>
 */
public final class SimpleTokens {
  /**
   * The maximum number of tokens, each of which uses about 200 bytes. Logins are rejected once the
   * limit is reached.
   */
  static final int TOKENS_MAX = 1_000_000;

  private static final String LETTERS = "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ";
  private static final int PREFIX_LENGTH = 16;
  private static final SecureRandom RANDOM = new SecureRandom();

  private final long ttlNanos;
  private final LongSupplier nanoTime;
  private final boolean shared;
  private final Map<ByteString, Token> tokens = new ConcurrentHashMap<>();
  private final Deque<Runnable> undo = new ArrayDeque<>();

  /**
   * Creates an empty set.
   *
   * @param ttl the time from a token's last use until it expires
   * @param shared whether other instances need the tokens too
   */
  public SimpleTokens(Duration ttl, LongSupplier nanoTime, boolean shared) {
    this.ttlNanos = ttl.toNanos();
    this.nanoTime = nanoTime;
    this.shared = shared;
  }

  private static final class Token {
    private final String user;
    private final AtomicLong writtenNanos;
    private volatile long expiryNanos;

    Token(String user, long now, long expiryNanos) {
      this.user = user;
      this.writtenNanos = new AtomicLong(now);
      this.expiryNanos = expiryNanos;
    }

    /**
     * Extends the token's lifetime. A race between two threads is harmless, because their expiry
     * times differ by only nanoseconds.
     */
    void extendUntil(long nanos) {
      if (nanos - expiryNanos > 0) {
        expiryNanos = nanos;
      }
    }
  }

  /** Generates the random prefix of a new token. */
  public static String randomPrefix() {
    StringBuilder randomPrefix = new StringBuilder(PREFIX_LENGTH);
    for (int i = 0; i < PREFIX_LENGTH; i++) {
      randomPrefix.append(LETTERS.charAt(RANDOM.nextInt(LETTERS.length())));
    }
    return randomPrefix.toString();
  }

  /** Returns the log position encoded in a token's suffix, or -1 if the string isn't a token. */
  public static long position(String token) {
    int dot = token.indexOf('.');
    if (dot < 0 || dot + 1 == token.length()) {
      return -1;
    }
    for (int i = dot + 1; i < token.length(); i++) {
      if (token.charAt(i) < '0' || token.charAt(i) > '9') {
        return -1;
      }
    }
    try {
      return Long.parseLong(token, dot + 1, token.length(), 10);
    } catch (NumberFormatException e) {
      return -1; // The number is too large.
    }
  }

  public static ByteString digest(String token) {
    MessageDigest sha = Digests.sha256();
    return UnsafeByteOperations.unsafeWrap(sha.digest(token.getBytes(StandardCharsets.UTF_8)));
  }

  public boolean shared() {
    return shared;
  }

  int size() {
    return tokens.size();
  }

  /**
   * Records a use of the token, which extends its lifetime. Returns the token's user, or null if
   * the token is invalid.
   */
  public @Nullable String use(ByteString digest) {
    Token token = tokens.get(digest);
    long now = nanoTime.getAsLong();
    if (token == null || token.expiryNanos - now <= 0) {
      return null;
    }
    token.extendUntil(now + ttlNanos);
    return token.user;
  }

  /**
   * Returns true if the token's row is due to be rewritten. Among concurrent callers, only one
   * receives true.
   */
  public boolean claimRenewal(ByteString digest) {
    Token token = shared ? tokens.get(digest) : null;
    if (token == null) {
      return false;
    }
    long now = nanoTime.getAsLong();
    long written = token.writtenNanos.get();
    if (now - written <= ttlNanos / 2 || !token.writtenNanos.compareAndSet(written, now)) {
      return false;
    }
    token.extendUntil(now + lifetimeNanos());
    return true;
  }

  /** Records that writing the token's row failed, so that the next use retries the write. */
  public void renewalFailed(ByteString digest) {
    Token token = tokens.get(digest);
    if (token != null) {
      token.writtenNanos.set(nanoTime.getAsLong() - ttlNanos);
    }
  }

  /**
   * Returns how long a token remains valid after its row is written. Using the token on this
   * instance can extend that time.
   */
  private long lifetimeNanos() {
    return shared ? ttlNanos + ttlNanos / 2 : ttlNanos;
  }

  /** Returns the user of a token, even if the token has expired. */
  @Nullable String userOf(ByteString digest) {
    Token token = tokens.get(digest);
    return token == null ? null : token.user;
  }

  /**
   * Adds a new token. If the token already exists because another instance rewrote its row, extends
   * its lifetime instead.
   */
  void add(ByteString digest, String user) {
    long now = nanoTime.getAsLong();
    Token before = tokens.put(digest, new Token(user, now, now + lifetimeNanos()));
    undo.push(() -> restore(digest, before));
  }

  private void restore(ByteString digest, @Nullable Token before) {
    if (before == null) {
      tokens.remove(digest);
    } else {
      tokens.put(digest, before);
    }
  }

  void remove(ByteString digest) {
    Token before = tokens.remove(digest);
    if (before != null) {
      undo.push(() -> tokens.put(digest, before));
    }
  }

  List<ByteString> all() {
    return new ArrayList<>(tokens.keySet());
  }

  List<ByteString> ofUser(String user) {
    List<ByteString> found = new ArrayList<>();
    tokens.forEach((digest, token) -> {
      if (token.user.equals(user)) {
        found.add(digest);
      }
    });
    return found;
  }

  /** Returns the expired tokens. May be called from any thread. */
  public List<ByteString> expired() {
    List<ByteString> found = new ArrayList<>();
    long now = nanoTime.getAsLong();
    tokens.forEach((digest, token) -> {
      if (token.expiryNanos - now <= 0) {
        found.add(digest);
      }
    });
    return found;
  }

  void commit() {
    undo.clear();
  }

  void rollback() {
    while (!undo.isEmpty()) {
      undo.pop().run();
    }
  }
}
