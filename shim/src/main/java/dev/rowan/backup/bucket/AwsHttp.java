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
 * The SDK's HTTP client, with a proxy for each request as AWS' other tools choose it. The launcher
 * names this service, so that the SDK's calls for credentials use it too. Any thread.
 */
public final class AwsHttp implements SdkHttpService {

  private static final Duration CONNECT_MAX = Duration.ofSeconds(5);
  private static final Duration SILENCE_MAX = Duration.ofSeconds(30);

  @Override
  public SdkHttpClient.Builder<?> createHttpClientBuilder() {
    return new Builder(null);
  }

  /**
   * @param trust null for the authorities that Java trusts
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
      // With this header, Java drops the body of an early error, and with it the error's code.
      SdkHttpRequest sent = request.httpRequest().toBuilder().removeHeader("Expect").build();
      return byProxy
          .computeIfAbsent(proxies.of(sent.protocol(), sent.host(), sent.port()), this::open)
          .prepareRequest(
              HttpExecuteRequest.builder()
                  .request(sent)
                  .contentStreamProvider(request.contentStreamProvider().orElse(null))
                  .build());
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
              .socketTimeout(SILENCE_MAX)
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
