package dev.rowan.store.request;

import io.grpc.Context;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * The credentials that identify a caller: a token if there is one, otherwise the connection's
 * verified client certificate, or else nothing. The store resolves them to a user each time
 * it needs one, because a stream may outlive its token. Immutable.
 *
 * <p>A call's credentials are stored in its gRPC context. Service methods and request observers run
 * in that context, so they can call {@link #current}.
 */
public final class Credentials {
  public static final Credentials NONE = new Credentials(null, null);

  /**
   * The credentials of the server itself, for in-process calls. A client request can never carry
   * this object.
   */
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

  /** Returns the credentials of a TLS connection with a verified client certificate. */
  public static Credentials ofCertificate(Supplier<@Nullable String> commonName) {
    return new Credentials(null, commonName);
  }

  /** Returns the credentials of the current call. */
  public static Credentials current() {
    Credentials carried = KEY.get();
    return carried == null ? NONE : carried;
  }

  /** Returns a copy of the current context that carries these credentials. */
  public Context inContext() {
    return Context.current().withValue(KEY, this);
  }

  /**
   * Returns a context in which in-process calls run with the server's own permissions. This lets
   * the server clean up after a client even if the client's token has expired.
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

  /** Returns the common name in the client certificate, or null if there is no certificate. */
  public @Nullable String commonName() {
    return commonName == null ? null : commonName.get();
  }

  /** Describes the kind of credentials without revealing the token. */
  @Override
  public String toString() {
    return token != null
        ? "a token"
        : commonName != null ? "a certificate" : ofServer() ? "the server's" : "none";
  }
}
