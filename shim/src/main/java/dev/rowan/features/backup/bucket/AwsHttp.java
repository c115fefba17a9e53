package dev.rowan.features.backup.bucket;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.Authenticator;
import java.net.HttpURLConnection;
import java.net.InetSocketAddress;
import java.net.PasswordAuthentication;
import java.net.Proxy;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.security.GeneralSecurityException;
import java.time.Duration;
import java.util.Base64;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import javax.net.ssl.HttpsURLConnection;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLSocketFactory;
import javax.net.ssl.TrustManager;
import org.jspecify.annotations.Nullable;
import software.amazon.awssdk.http.ExecutableHttpRequest;
import software.amazon.awssdk.http.HttpExecuteRequest;
import software.amazon.awssdk.http.SdkHttpClient;
import software.amazon.awssdk.http.SdkHttpRequest;
import software.amazon.awssdk.http.SdkHttpService;
import software.amazon.awssdk.http.urlconnection.UrlConnectionHttpClient;
import software.amazon.awssdk.utils.AttributeMap;

/**
 * The HTTP client for the AWS SDK. It chooses a proxy for each request in the same way as other AWS
 * tools do. The launcher registers this service, so that the SDK also uses it to fetch credentials.
 * Thread-safe.
 */
public final class AwsHttp implements SdkHttpService {

  private static final Duration CONNECT_MAX = Duration.ofSeconds(5);
  private static final Duration SOCKET_TIMEOUT = Duration.ofSeconds(30);

  @Override
  public SdkHttpClient.Builder<?> createHttpClientBuilder() {
    return new Builder(null);
  }

  /**
   * Builds the HTTP client.
   *
   * @param trust null to use the CAs that Java trusts by default
   */
  record Builder(@Nullable TrustManager trust, Proxies proxies)
      implements SdkHttpClient.Builder<Builder> {
    Builder(@Nullable TrustManager trust) {
      this(trust, new Proxies(System.getenv()));
    }

    @Override
    public SdkHttpClient buildWithDefaults(AttributeMap defaults) {
      return new Client(trust, proxies);
    }
  }

  private static final class Client implements SdkHttpClient {
    private final Proxies proxies;
    private final Map<Optional<URI>, SdkHttpClient> byProxy = new ConcurrentHashMap<>();
    private final @Nullable TrustManager trust;

    Client(@Nullable TrustManager trust, Proxies proxies) {
      this.proxies = proxies;
      this.trust = trust;
    }

    @Override
    public ExecutableHttpRequest prepareRequest(HttpExecuteRequest request) {
      // Remove the Expect header. With that header, Java discards the body of an early error
      // response, and the error code would be lost.
      SdkHttpRequest sent = request.httpRequest().toBuilder().removeHeader("Expect").build();
      ExecutableHttpRequest prepared =
          byProxy
              .computeIfAbsent(proxies.of(sent.protocol(), sent.host(), sent.port()), this::open)
              .prepareRequest(
                  HttpExecuteRequest.builder()
                      .request(sent)
                      .contentStreamProvider(request.contentStreamProvider().orElse(null))
                      .build());
      return request.contentStreamProvider().isPresent() ? new AbortableUpload(prepared) : prepared;
    }

    private SdkHttpClient open(Optional<URI> proxy) {
      SSLSocketFactory sockets = sockets();
      ProxyLogin login = proxy.map(URI::getUserInfo).map(ProxyLogin::new).orElse(null);
      return UrlConnectionHttpClient.create(uri -> {
        try {
          var connection =
              (HttpURLConnection)
                  (proxy.isEmpty()
                      ? uri.toURL().openConnection()
                      : uri.toURL().openConnection(route(proxy.get())));
          connection.setConnectTimeout((int) CONNECT_MAX.toMillis());
          connection.setReadTimeout((int) SOCKET_TIMEOUT.toMillis());
          if (connection instanceof HttpsURLConnection secure) {
            secure.setSSLSocketFactory(sockets);
          }
          if (login != null) {
            login.attachTo(connection);
          }
          return connection;
        } catch (IOException e) {
          throw new UncheckedIOException(e);
        }
      });
    }

    private static Proxy route(URI proxy) {
      return new Proxy(
          Proxy.Type.HTTP, InetSocketAddress.createUnresolved(proxy.getHost(), proxy.getPort()));
    }

    private SSLSocketFactory sockets() {
      try {
        SSLContext context = SSLContext.getInstance("TLS");
        context.init(null, trust == null ? null : new TrustManager[] {trust}, null);
        return context.getSocketFactory();
      } catch (GeneralSecurityException e) {
        throw new IllegalStateException(e);
      }
    }

    @Override
    public void close() {
      byProxy.values().forEach(SdkHttpClient::close);
    }
  }

  /**
   * A proxy's user and password. The SDK's own support would send them as a header of the request,
   * which with TLS reaches the bucket instead of the proxy.
   */
  private static final class ProxyLogin extends Authenticator {
    private final String user;
    private final String password;

    ProxyLogin(String userInfo) {
      String[] parts = userInfo.split(":", 2);
      user = parts[0];
      password = parts.length > 1 ? parts[1] : "";
    }

    void attachTo(HttpURLConnection connection) {
      if (connection instanceof HttpsURLConnection) {
        connection.setAuthenticator(this);
      } else {
        // The proxy reads this request itself, and a streamed upload can't be repeated to log in.
        byte[] login = (user + ":" + password).getBytes(StandardCharsets.UTF_8);
        connection.setRequestProperty(
            "Proxy-Authorization", "Basic " + Base64.getEncoder().encodeToString(login));
      }
    }

    @Override
    protected @Nullable PasswordAuthentication getPasswordAuthentication() {
      return getRequestorType() == RequestorType.PROXY
          ? new PasswordAuthentication(user, password.toCharArray())
          : null;
    }
  }
}
