package dev.rowan.server.config;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.rowan.cli.CommandLine;
import dev.rowan.cli.Invocation;
import dev.rowan.net.tls.PeerTlsConfig;
import dev.rowan.net.tls.TlsConfig;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

class PeerTlsOptionsTest {
  private static final String HTTPS =
      "--name=a --initial-cluster=a=https://10.0.0.1:2380,b=https://b:2380"
          + " --listen-peer-urls=https://10.0.0.1:2380 ";
  private static final String HTTP = "--name=a --initial-cluster=a=http://10.0.0.1:2380 ";
  private static final String PAIR = "--peer-cert-file=c.pem --peer-key-file=k.pem ";
  private static final String CA = "--peer-trusted-ca-file=ca.pem ";

  @TempDir Path directory;

  @Test
  void membersAuthenticateWithCertificates() throws UsageException {
    Invocation.Serve serve = serve(HTTPS + PAIR + CA + "--peer-client-cert-auth");

    PeerTlsConfig tls = tls(serve);
    assertThat(tls.own().certFile()).isEqualTo(Path.of("c.pem"));
    assertThat(tls.own().keyFile()).isEqualTo(Path.of("k.pem"));
    assertThat(tls.callCertFile()).isEqualTo(Path.of("c.pem"));
    assertThat(tls.callKeyFile()).isEqualTo(Path.of("k.pem"));
    assertThat(tls.own().clients())
        .isEqualTo(new TlsConfig.Clients(true, Path.of("ca.pem"), null, List.of()));
    assertThat(tls.own().protocols()).containsExactly("TLSv1.2", "TLSv1.3");
    assertThat(tls.allowedCommonNames()).isEmpty();
    assertThat(serve.notes()).isEmpty();
  }

  @Test
  void allPeerTlsFlagsReachTheConfiguration() throws UsageException {
    PeerTlsConfig tls =
        tls(
            serve(
                HTTPS
                    + PAIR
                    + CA
                    + "--peer-client-cert-file=cc --peer-client-key-file=ck --peer-crl-file=crl"
                    + " --peer-cert-allowed-cn=x,y --tls-min-version=TLS1.3"));

    assertThat(tls.callCertFile()).isEqualTo(Path.of("cc"));
    assertThat(tls.callKeyFile()).isEqualTo(Path.of("ck"));
    assertThat(tls.own().clients().crlFile()).isEqualTo(Path.of("crl"));
    assertThat(tls.own().protocols()).containsExactly("TLSv1.3");
    assertThat(tls.allowedCommonNames()).containsExactly("x", "y");
    String hostnames = HTTPS + PAIR + CA + "--peer-cert-allowed-hostname=h,10.0.0.9";
    assertThat(tls(serve(hostnames)).own().clients().allowedHostnames())
        .containsExactly("h", "10.0.0.9");
  }

  /** As in etcd, setting a CA file is enough to make certificates mandatory. */
  @ParameterizedTest
  @CsvSource({"--peer-trusted-ca-file=ca.pem, true", "'', false"})
  void caFileMakesPeerCertificatesMandatory(String flag, boolean required) throws UsageException {
    Invocation.Serve serve = serve(HTTPS + PAIR + flag);

    assertThat(tls(serve).own().clients().required()).isEqualTo(required);
    assertThat(serve.notes()).hasSize(required ? 0 : 1);
  }

  @Test
  void selfSignedCertificateIsInDataDirectoryAndCoversMemberHosts() throws UsageException {
    Invocation.Serve serve =
        serve(HTTPS + "--peer-auto-tls --data-dir=/d --self-signed-cert-validity=2");

    PeerTlsConfig tls = tls(serve);
    assertThat(tls.own().certFile()).isEqualTo(Path.of("/d/fixtures/peer/cert.pem"));
    assertThat(tls.callKeyFile()).isEqualTo(Path.of("/d/fixtures/peer/key.pem"));
    assertThat(tls.own().selfSigned()).isEqualTo(new TlsConfig.SelfSigned(2, List.of("10.0.0.1")));
    assertThat(tls.own().clients().required()).isFalse();
    assertThat(serve.notes())
        .extracting(Flags.Note::message)
        .containsExactly(
            "self-signed certificates do not authenticate members: anyone who reaches"
                + " --listen-peer-urls is accepted as a member");
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "--peer-client-cert-auth",
        "--peer-crl-file=x",
        "--peer-cert-allowed-cn=x",
        "--peer-cert-allowed-hostname=x"
      })
  void checkOfMembersIsRefusedWithoutTlsOrCa(String flag) {
    String name = flag.replace("=x", "");

    assertThatThrownBy(() -> serve(HTTP + PAIR + CA + flag))
        .hasMessageStartingWith(name + " needs TLS");
    assertThatThrownBy(() -> serve(HTTPS + PAIR + flag))
        .hasMessageStartingWith(name + " needs --peer-trusted-ca-file");
  }

  @Test
  void flagsWithoutEffectAreLogged() throws UsageException {
    assertThat(serve(HTTP + PAIR + CA + "--peer-auto-tls").notes())
        .extracting(Flags.Note::value)
        .containsExactly("--peer-cert-file", "--peer-auto-tls");
    assertThat(serve(HTTPS + PAIR + CA + "--peer-auto-tls").notes())
        .extracting(Flags.Note::message)
        .containsExactly("this flag has no effect: a certificate file is set");
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      value = {
        "--peer-cert-file=c | --peer-cert-file needs --peer-key-file too",
        "--peer-key-file=k | --peer-key-file needs --peer-cert-file too",
        "--peer-client-key-file=k | --peer-client-key-file needs --peer-client-cert-file too",
        "'' | TLS key/cert (--peer-cert-file, --peer-key-file) must be provided for"
            + " https://10.0.0.1:2380, or --peer-auto-tls",
        "--peer-cert-allowed-cn=x --peer-cert-allowed-hostname=y | --peer-cert-allowed-cn and"
            + " --peer-cert-allowed-hostname cannot be used together",
        "--peer-auto-tls --peer-trusted-ca-file=x | --peer-auto-tls and --peer-trusted-ca-file"
            + " cannot be used together",
        "--peer-auto-tls --peer-client-cert-auth | --peer-auto-tls and --peer-client-cert-auth"
            + " cannot be used together"
      })
  void usageErrorNamesTheOffendingFlags(String line, String message) {
    assertThatThrownBy(() -> serve(HTTPS + line))
        .isInstanceOf(UsageException.class)
        .hasMessage(message);
  }

  @ParameterizedTest
  @ValueSource(strings = {"http://10.0.0.1:2380", "http://0.0.0.0:1"})
  void newMemberWithHttpsUrlAndHttpListenerIsRefused(String listen) {
    assertThatThrownBy(() ->
            serve(
                "--name=a --initial-cluster=a=https://h:1 --listen-peer-urls="
                    + listen
                    + " "
                    + PAIR))
        .isInstanceOf(UsageException.class)
        .hasMessageContaining("--initial-cluster has a=https://h:1 but --listen-peer-urls has ");
  }

  @Test
  void memberWithHttpListenerStartsEvenIfCertificateFilesAreMissing() throws Exception {
    var quorum = Objects.requireNonNull(serve(HTTP + PAIR + CA).config().quorum());

    var contexts = Objects.requireNonNull(quorum.openTls());

    assertThatThrownBy(contexts::client).isInstanceOf(IllegalStateException.class);
  }

  @Test
  void configFileAcceptsEtcdPeerTransportSecuritySection() throws Exception {
    Path file =
        Files.writeString(
            directory.resolve("config.yml"),
            """
            name: a
            initial-cluster: a=https://h:1
            listen-peer-urls: https://127.0.0.1:1
            peer-transport-security:
              cert-file: c.pem
              key-file: k.pem
              client-cert-auth: true
              trusted-ca-file: ca.pem
              allowed-cn: [x]
            """);

    PeerTlsConfig tls = tls(serve("--config-file=" + file));

    assertThat(tls.own().certFile()).isEqualTo(Path.of("c.pem"));
    assertThat(tls.own().clients().trustedCaFile()).isEqualTo(Path.of("ca.pem"));
    assertThat(tls.allowedCommonNames()).containsExactly("x");
  }

  private static PeerTlsConfig tls(Invocation.Serve serve) {
    return Objects.requireNonNull(Objects.requireNonNull(serve.config().quorum()).tls());
  }

  private static Invocation.Serve serve(String line) throws UsageException {
    List<String> args = Arrays.stream(line.split(" ")).filter(arg -> !arg.isEmpty()).toList();
    return (Invocation.Serve) CommandLine.parse(args, Map.of(), false);
  }
}
