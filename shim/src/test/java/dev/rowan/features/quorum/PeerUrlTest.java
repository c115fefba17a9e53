package dev.rowan.features.quorum;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

class PeerUrlTest {
  @ParameterizedTest
  @CsvSource({
    "http://10.0.0.1:2380, 10.0.0.1:2380, http://10.0.0.1:2380",
    "' HTTPS://Host.example:1 ', Host.example:1, https://Host.example:1",
    "http://db_1.ns.svc:65535, db_1.ns.svc:65535, http://db_1.ns.svc:65535",
    "http://[fd00::1]:2380, [fd00::1]:2380, http://[fd00::1]:2380",
    "unix://localhost:2380, unix://localhost:2380, unix://localhost:2380",
    "UNIXS://127.0.0.1:2100112345, unix://127.0.0.1:2100112345, unixs://127.0.0.1:2100112345",
    "unix:///run/peer.sock, unix:///run/peer.sock, unix:///run/peer.sock",
    "unix:peer.sock, unix://peer.sock, unix:peer.sock",
    "http://0.0.0.0:0, 0.0.0.0:0, http://0.0.0.0:0"
  })
  void validUrlIsParsedIntoAddressAndNormalForm(String text, String address, String url) {
    PeerUrl parsed = PeerUrl.parse(text);

    assertThat(parsed.address()).isEqualTo(address);
    assertThat(parsed).hasToString(url);
    assertThat(PeerUrl.parse(url)).isEqualTo(parsed);
  }

  @ParameterizedTest
  @CsvSource({
    "https://u@h:02380/path, https://h:2380",
    "' HTTP://h:1?q', http://h:1",
    "unixs://a:1, unixs://a:1",
    "http://:1, null",
    "http://h:0, null",
    "nonsense, null"
  })
  void memberListUrlIsAcceptedOnlyIfItCanBeDialled(String text, String url) {
    assertThat(String.valueOf(PeerUrl.parseListed(text))).isEqualTo(url);
  }

  @ParameterizedTest
  @CsvSource({"unixs://127.0.0.1:21001, 127.0.0.1", "unixs:///run/peer.sock, localhost"})
  void unixSocketUrlProvidesHostForCertificateCheck(String text, String host) {
    assertThat(PeerUrl.parse(text).host()).isEqualTo(host);
    assertThat(PeerUrl.parse(text).secure()).isTrue();
  }

  @Test
  void httpsUrlIsSecureButHttpUrlIsNot() {
    assertThat(PeerUrl.parse("https://h:1").secure()).isTrue();
    assertThat(PeerUrl.parse("http://h:1").secure()).isFalse();
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "",
        "h:1",
        "http://h",
        "http://h:",
        "http://:1",
        "http://h:1/",
        "http://h:1/p",
        "http://h:1?q",
        "http://u@h:1",
        "http://h:65536",
        "http://h:02380",
        "http://fd00::1:2380",
        "unix://",
        "unix:",
        "ftp://h:1"
      })
  void urlWithMissingOrExtraComponentsIsRejected(String text) {
    assertThatThrownBy(() -> PeerUrl.parse(text))
        .isInstanceOf(IllegalArgumentException.class)
        .hasMessageStartingWith(
            "\"" + text + "\" must be http:// or https:// followed by only a host and a port");
  }
}
