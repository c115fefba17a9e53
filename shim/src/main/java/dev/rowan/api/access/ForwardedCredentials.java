package dev.rowan.api.access;

import dev.rowan.store.request.Credentials;
import io.grpc.CallOptions;
import io.grpc.Channel;
import io.grpc.ClientCall;
import io.grpc.ClientInterceptor;
import io.grpc.ForwardingClientCall.SimpleForwardingClientCall;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import java.io.InputStream;

/**
 * Attaches the credentials of the current call to the in-process calls that it makes.
 *
 * <p>The header carries the Java object itself. A header received from the network can't carry an
 * object, so a client can't use this header to claim another client's certificate.
 */
public final class ForwardedCredentials implements ClientInterceptor {
  private static final Metadata.Key<Credentials> HEADER =
      Metadata.Key.of("rowan-credentials-bin", new InProcess());

  /**
   * Returns the credentials forwarded by an in-process call, or empty credentials if there are
   * none.
   */
  static Credentials in(Metadata headers) {
    Credentials forwarded = headers.get(HEADER);
    return forwarded == null ? Credentials.NONE : forwarded;
  }

  @Override
  public <Q, R> ClientCall<Q, R> interceptCall(
      MethodDescriptor<Q, R> method, CallOptions options, Channel next) {
    Credentials credentials = Credentials.current();
    return new SimpleForwardingClientCall<>(next.newCall(method, options)) {
      @Override
      public void start(Listener<R> responses, Metadata headers) {
        if (credentials != Credentials.NONE) {
          headers.put(HEADER, credentials);
        }
        super.start(responses, headers);
      }
    };
  }

  /** An empty stream that carries the credentials object. */
  private static final class CredentialsStream extends InputStream {
    private final Credentials credentials;

    CredentialsStream(Credentials credentials) {
      this.credentials = credentials;
    }

    @Override
    public int read() {
      return -1;
    }
  }

  private static final class InProcess implements Metadata.BinaryStreamMarshaller<Credentials> {
    @Override
    public InputStream toStream(Credentials credentials) {
      return new CredentialsStream(credentials);
    }

    @Override
    public Credentials parseStream(InputStream stream) {
      return stream instanceof CredentialsStream held ? held.credentials : Credentials.NONE;
    }
  }
}
