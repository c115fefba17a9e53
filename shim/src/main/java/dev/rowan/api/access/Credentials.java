package dev.rowan.api.access;

import dev.rowan.net.tls.SubjectNames;
import io.grpc.Context;
import java.security.cert.X509Certificate;
import javax.net.ssl.SSLPeerUnverifiedException;
import javax.net.ssl.SSLSession;
import org.jspecify.annotations.Nullable;

/**
 * What identifies the caller of a call: a token, else the verified certificate of its connection
 * else nothing. The {@link Authenticator} finds the user when it is needed, because a
 * stream may outlive its token. Immutable.
 *
 * <p>The gRPC context of a call holds its credentials. A service's methods and request observers
 * run in that context, and may call {@link #current}.
 */
public final class Credentials {
  static final Credentials NONE = new Credentials(null, null);

  /** The server itself, in calls within the process. No client's request can hold this object. */
  private static final Credentials SERVER = new Credentials(null, null);

  private static final Context.Key<Credentials> KEY = Context.key("credentials");

  private final @Nullable String token;
  private final @Nullable SSLSession session;

  private Credentials(@Nullable String token, @Nullable SSLSession session) {
    this.token = token;
    this.session = session;
  }

  static Credentials ofToken(String token) {
    return new Credentials(token, null);
  }

  /** Credentials of a TLS connection whose client presented a certificate that was verified. */
  static Credentials ofCertificate(SSLSession session) {
    return new Credentials(null, session);
  }

  /** The credentials of the current call. */
  public static Credentials current() {
    Credentials carried = KEY.get();
    return carried == null ? NONE : carried;
  }

  /** The current context with these credentials. */
  Context inContext() {
    return Context.current().withValue(KEY, this);
  }

  /**
   * A context in which calls within the process are made by the server itself. It undoes changes of
   * clients whose token may have expired.
   */
  public static Context ofServer(Context context) {
    return context.withValue(KEY, SERVER);
  }

  boolean ofServer() {
    return this == SERVER;
  }

  @Nullable String token() {
    return token;
  }

  /** The common name of the client's certificate, or null without a certificate. */
  @Nullable String commonName() {
    return session == null ? null : commonName(session);
  }

  /** The common name of a session's certificate, empty if the certificate has none. */
  public static @Nullable String commonName(SSLSession session) {
    try {
      return session.getPeerCertificates()[0] instanceof X509Certificate leaf
          ? SubjectNames.commonName(leaf.getSubjectX500Principal())
          : null;
    } catch (SSLPeerUnverifiedException e) {
      return null;
    }
  }

  /** Doesn't reveal the token. */
  @Override
  public String toString() {
    return token != null
        ? "a token"
        : session != null ? "a certificate" : ofServer() ? "the server's" : "none";
  }
}
