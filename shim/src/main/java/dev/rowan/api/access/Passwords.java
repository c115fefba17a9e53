package dev.rowan.api.access;

import at.favre.lib.crypto.bcrypt.BCrypt;
import at.favre.lib.crypto.bcrypt.BCrypt.Version;
import at.favre.lib.crypto.bcrypt.LongPasswordStrategies;
import com.google.protobuf.ByteString;
import dev.rowan.base.etcd.EtcdError;
import java.nio.charset.StandardCharsets;
import java.security.SecureRandom;
import java.util.Arrays;

/**
 * Hashes and checks passwords with bcrypt, as etcd does. Each call takes about 70 ms at the
 * default cost, and the time doubles with each increment of the cost, so event loops and the
 * sequencer must not call this class. It is thread-safe.
 */
public final class Passwords {
  /** The maximum password length in bytes. bcrypt ignores any further bytes. */
  public static final int BYTES_MAX = 72;

  /**
   * bcrypt version 2a, modified to accept 72-byte passwords as Go does. The library's own version
   * 2a rejects them.
   */
  private static final Version GO =
      new Version(
          Version.VERSION_2A.versionIdentifier,
          true,
          true,
          BYTES_MAX,
          Version.VERSION_2A.formatter,
          Version.VERSION_2A.parser);

  private static final BCrypt.Hasher HASHER =
      BCrypt.with(GO, new SecureRandom(), LongPasswordStrategies.strict(GO));
  private static final BCrypt.Verifyer VERIFYER =
      BCrypt.verifyer(GO, LongPasswordStrategies.strict(GO));

  /**
   * The bcrypt cost used for JIT warm-up. It runs enough rounds for the JVM to compile bcrypt, but
   * takes only a fraction of the time of a login.
   */
  private static final int WARM_UP_COST = 8;

  private final int cost;

  /**
   * Creates a hasher.
   *
   * @param cost {@code --bcrypt-cost}, 4 to 31
   */
  public Passwords(int cost) {
    this.cost = cost;
  }

  /** Hashes and checks one password, so that the JVM compiles bcrypt before the first login. */
  public void warmUp() {
    byte[] none = {};
    boolean _ = matches("", ByteString.copyFrom(HASHER.hash(Math.min(cost, WARM_UP_COST), none)));
  }

  /**
   * Hashes a password.
   *
   * @throws dev.rowan.base.etcd.EtcdException if the password has more than 72 bytes
   */
  public ByteString hash(String password) {
    byte[] bytes = password.getBytes(StandardCharsets.UTF_8);
    if (bytes.length > BYTES_MAX) {
      throw EtcdError.PASSWORD_TOO_LONG.exception();
    }
    return ByteString.copyFrom(HASHER.hash(cost, bytes));
  }

  /**
   * Returns whether a password matches a hash. Only the first 72 bytes of the password are
   * significant.
   */
  public static boolean matches(String password, ByteString hash) {
    return !hash.isEmpty() && VERIFYER.verify(truncated(password), hash.toByteArray()).verified;
  }

  private static byte[] truncated(String password) {
    byte[] bytes = password.getBytes(StandardCharsets.UTF_8);
    return bytes.length > BYTES_MAX ? Arrays.copyOf(bytes, BYTES_MAX) : bytes;
  }

  /** Takes as long as {@link #matches}, so that a login doesn't reveal whether the user exists. */
  public void matchUnknownUser(String password) {
    var _ = HASHER.hash(cost, truncated(password));
  }
}
