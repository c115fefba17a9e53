package dev.rowan.features.backup.bucket;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.net.URI;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

final class ProxiesTest {

  @Test
  void proxyVariableIsChosenByUrlScheme() {
    Proxies proxies =
        new Proxies(Map.of("HTTPS_PROXY", "secure:3128", "http_proxy", "http://u:p@plain"));
    assertThat(proxies.of("https", "s3.example", 443)).contains(URI.create("http://secure:3128"));
    assertThat(proxies.of("http", "s3.example", 80)).contains(URI.create("http://u:p@plain:80"));
    assertThat(new Proxies(Map.of("HTTPS_PROXY", "secure")).of("http", "s3.example", 80)).isEmpty();
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = ';',
      value = {
        "*; a.example; true",
        "localhost, .Example; a.example; true",
        "*.example; a.b.example; true",
        "example; an-example; false",
        "a.example:443; a.example; true",
        "a.example:9000; a.example; false",
        "10.0.0.0/8; 10.1.2.3; true",
        "10.0.0.0/8; 11.1.2.3; false"
      })
  void noProxyMatchesHostsDomainsAndNetworks(String noProxy, String host, boolean direct) {
    Proxies proxies = new Proxies(Map.of("HTTPS_PROXY", "http://proxy:1", "NO_PROXY", noProxy));
    assertThat(proxies.of("https", host, 443).isEmpty()).isEqualTo(direct);
  }

  @Test
  void malformedProxyErrorMentionsVariableButNotPassword() {
    Proxies proxies = new Proxies(Map.of("https_proxy", "socks5://u:s3cret@proxy"));
    assertThatThrownBy(() -> proxies.of("https", "a", 443))
        .hasMessageContaining("HTTPS_PROXY")
        .hasMessageNotContaining("s3cret");
  }
}
