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
 * The valid simple tokens. A token consists of sixteen random letters, a dot, and the log's
 * position at which it was issued: another instance knows the token once it has read up to there. A
 * token expires some time after its last use. Only digests are kept.
 *
 * <p>Any thread may use a token. Only the sequencer's thread adds and removes tokens, and {@link
 * #rollback} undoes its changes since the last {@link #commit}. Other threads see these changes at
 * once. That does no harm: no client has a token before the commit, and a removed one is rejected a
 * moment early.
 *
 * <p>Over a shared log, each token is also a meta row. An instance where the token is used writes
 * the row again after half the token's time. The other instances don't know of uses before that. So
 * every instance keeps a token for one and a half times its time after the row was written, and
 * none expires a token that was used elsewhere in time.
 *
 * <pre>
 * time 10 s     0        4              10             14   15
 * one           issued   .              .              .    ends, for all
 * other         .        used           .              ends .
 * </pre>
 */
public final class SimpleTokens {
  /** The most tokens at a time, of about 200 bytes each. Beyond that, logins are rejected. */
  static final int TOKENS_MAX = 1_000_000;

  private static final String LETTERS = "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ";
  private static final int LETTERS_OF_TOKEN = 16;
  private static final SecureRandom RANDOM = new SecureRandom();

  private final long ttlNanos;
  private final LongSupplier nanoTime;
  private final boolean shared;
  private final Map<ByteString, Token> tokens = new ConcurrentHashMap<>();
  private final Deque<Runnable> undo = new ArrayDeque<>();

  /**
   * Creates an empty set.
   *
   * @param ttl time from a token's last use until it expires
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
    private volatile long endNanos;

    Token(String user, long now, long endNanos) {
      this.user = user;
      this.writtenNanos = new AtomicLong(now);
      this.endNanos = endNanos;
    }

    /** Extends the token. If two threads race, either end is fine: they are nanoseconds apart. */
    void endNotBefore(long nanos) {
      if (nanos - endNanos > 0) {
        endNanos = nanos;
      }
    }
  }

  /** Draws the letters of a new token. */
  public static String letters() {
    StringBuilder letters = new StringBuilder(LETTERS_OF_TOKEN);
    for (int i = 0; i < LETTERS_OF_TOKEN; i++) {
      letters.append(LETTERS.charAt(RANDOM.nextInt(LETTERS.length())));
    }
    return letters.toString();
  }

  /** Reads the position at the end of a token; -1 if the text isn't a token. */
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
      return -1; // too large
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

  /** Uses a token, which extends it. Returns its user, or null if it is invalid. */
  public @Nullable String use(ByteString digest) {
    Token token = tokens.get(digest);
    long now = nanoTime.getAsLong();
    if (token == null || token.endNanos - now <= 0) {
      return null;
    }
    token.endNotBefore(now + ttlNanos);
    return token.user;
  }

  /** Returns true if the token's row is due to be written again, to one caller only. */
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
    token.endNotBefore(now + lastsNanos());
    return true;
  }

  /** Reports that writing the token's row failed, so that the next use tries again. */
  public void renewalFailed(ByteString digest) {
    Token token = tokens.get(digest);
    if (token != null) {
      token.writtenNanos.set(nanoTime.getAsLong() - ttlNanos);
    }
  }

  /** Time from writing a token's row until it expires, unless it is used here. */
  private long lastsNanos() {
    return shared ? ttlNanos + ttlNanos / 2 : ttlNanos;
  }

  /** Finds the user of a token, which may have expired. */
  @Nullable String userOf(ByteString digest) {
    Token token = tokens.get(digest);
    return token == null ? null : token.user;
  }

  /** Adds a new token, or extends one whose row another instance wrote. */
  void add(ByteString digest, String user) {
    long now = nanoTime.getAsLong();
    Token before = tokens.put(digest, new Token(user, now, now + lastsNanos()));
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

  /** Finds the expired tokens. Safe for any thread. */
  public List<ByteString> ended() {
    List<ByteString> found = new ArrayList<>();
    long now = nanoTime.getAsLong();
    tokens.forEach((digest, token) -> {
      if (token.endNanos - now <= 0) {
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
