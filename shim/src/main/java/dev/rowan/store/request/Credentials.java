package dev.rowan.store.request;

import io.grpc.Context;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * What identifies the caller of a call: a token, else the verified certificate of its connection
 * else nothing. The store finds the user when it is needed, because a stream may outlive
 * its token. Immutable.
 *
 * <p>The gRPC context of a call holds its credentials. A service's methods and request observers
 * run in that context, and may call {@link #current}.
 */
public final class Credentials {
  public static final Credentials NONE = new Credentials(null, null);

  /** The server itself, in calls within the process. No client's request can hold this object. */
  public static final Credentials SERVER = new Credentials(null, null);

  private static final Context.Key<Credentials> KEY = Context.key("credentials");

  private final @Nullable String token;
  private final @Nullable Supplier<@Nullable String> commonName;

  private Credentials(@Nullable String token, @Nullable Supplier<@Nullable String> commonName) {
    this.token = token;
    this.commonName = commonName;
  }

  public static Credentials ofToken(String token) {
    return new Credentials(token, null);
  }

  /** Credentials of a TLS connection whose client presented a certificate that was verified. */
  public static Credentials ofCertificate(Supplier<@Nullable String> commonName) {
    return new Credentials(null, commonName);
  }

  /** The credentials of the current call. */
  public static Credentials current() {
    Credentials carried = KEY.get();
    return carried == null ? NONE : carried;
  }

  /** The current context with these credentials. */
  public Context inContext() {
    return Context.current().withValue(KEY, this);
  }

  /**
   * A context in which calls within the process are made by the server itself. It undoes changes of
   * clients whose token may have expired.
   */
  public static Context ofServer(Context context) {
    return context.withValue(KEY, SERVER);
  }

  public boolean ofServer() {
    return this == SERVER;
  }

  public @Nullable String token() {
    return token;
  }

  /** The common name of the client's certificate, or null without a certificate. */
  public @Nullable String commonName() {
    return commonName == null ? null : commonName.get();
  }

  /** Doesn't reveal the token. */
  @Override
  public String toString() {
    return token != null
        ? "a token"
        : commonName != null ? "a certificate" : ofServer() ? "the server's" : "none";
  }
}
