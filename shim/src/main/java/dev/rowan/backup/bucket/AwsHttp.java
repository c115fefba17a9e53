package dev.rowan.backup.bucket;

import java.net.URI;
import java.time.Duration;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import javax.net.ssl.TrustManager;
import org.jspecify.annotations.Nullable;
import software.amazon.awssdk.http.ExecutableHttpRequest;
import software.amazon.awssdk.http.HttpExecuteRequest;
import software.amazon.awssdk.http.SdkHttpClient;
import software.amazon.awssdk.http.SdkHttpRequest;
import software.amazon.awssdk.http.SdkHttpService;
import software.amazon.awssdk.http.urlconnection.ProxyConfiguration;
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
  record Builder(@Nullable TrustManager trust) implements SdkHttpClient.Builder<Builder> {
    @Override
    public SdkHttpClient buildWithDefaults(AttributeMap defaults) {
      return new Client(trust);
    }
  }

  private static final class Client implements SdkHttpClient {
    private final Proxies proxies = new Proxies(System.getenv());
    private final Map<Optional<URI>, SdkHttpClient> byProxy = new ConcurrentHashMap<>();
    private final @Nullable TrustManager trust;

    Client(@Nullable TrustManager trust) {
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
      ProxyConfiguration.Builder through =
          ProxyConfiguration.builder().useEnvironmentVariablesValues(false);
      proxy.ifPresent(url -> {
        through
            .useSystemPropertyValues(false)
            .endpoint(URI.create("http://" + url.getHost() + ":" + url.getPort()));
        if (url.getUserInfo() != null) {
          String[] login = url.getUserInfo().split(":", 2);
          through.username(login[0]).password(login.length > 1 ? login[1] : "");
        }
      });
      UrlConnectionHttpClient.Builder http =
          UrlConnectionHttpClient.builder()
              .connectionTimeout(CONNECT_MAX)
              .socketTimeout(SOCKET_TIMEOUT)
              .proxyConfiguration(through.build());
      TrustManager own = trust;
      return (own == null ? http : http.tlsTrustManagersProvider(() -> new TrustManager[] {own}))
          .build();
    }

    @Override
    public void close() {
      byProxy.values().forEach(SdkHttpClient::close);
    }
  }
}
