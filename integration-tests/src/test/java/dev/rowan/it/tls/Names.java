package dev.rowan.it.tls;

import static dev.rowan.it.tls.CertificateDraft.leaf;
import static dev.rowan.it.tls.Row.IN;
import static dev.rowan.it.tls.Row.OUT;

import java.util.List;
import org.bouncycastle.asn1.x509.Extension;

/** The TLS test cases for host names. */
final class Names {
  private static final String COMPOSE = "project_etcd_1.project_default";
  private static final String ISTIO = "outbound_.2379_._.etcd.store.svc.cluster.local";
  private static final String POD = "10-0-0-1.7ns.pod.9cluster";
  private static final String MEMBER = "rowan-0.rowan.default.svc";
  private static final String LONG = ("a".repeat(63) + ".").repeat(3) + "b".repeat(61);

  /**
   * The hosts file that the servers use. Nothing listens on 127.0.0.2. A reverse lookup returns the
   * first name on a line.
   */
  static final String HOSTS =
      """
      127.0.0.2 two.example
      127.0.0.1 %s %1$s. localhost etcd_1 two.example %s %s %s %s
      127.0.0.3 elsewhere.example
      """
          .formatted(MEMBER, COMPOSE, ISTIO, POD, LONG);

  /** The value of --client-cert-allowed-hostname and --peer-cert-allowed-hostname. */
  static final String ALLOWED =
      String.join(
          ",",
          COMPOSE,
          ISTIO,
          POD,
          LONG,
          "Upper.Example",
          "dot.example.",
          "a.b.svc",
          "fd00::1",
          "[fd00::2]");

  /** The host name in a URL, and the certificate that the server at that URL presents. */
  record Dialled(String host, CertificateDraft certificate) {}

  private Names() {}

  /** Returns the values of server_name (SNI) to send in a handshake. */
  static List<Row<String>> serverNames() {
    return List.of(
        new Row<>("etcd_1", "etcd_1", IN),
        new Row<>(COMPOSE, COMPOSE, IN),
        new Row<>(ISTIO, ISTIO, IN),
        new Row<>(POD, POD, IN),
        new Row<>("upper case", "ETCD.Example", IN),
        new Row<>("253 characters", LONG, IN),
        new Row<>("label of 70 characters", "a".repeat(70) + ".svc", IN),
        new Row<>("host:port", "etcd:2379", IN),
        new Row<>("IPv6 address", "::1", IN),
        new Row<>("wildcard", "*.svc", IN),
        new Row<>("final dot", "etcd.example.", OUT, IN));
  }

  /**
   * Returns the certificates to present to a server that requires one of the names in {@link
   * #ALLOWED}.
   */
  static List<Row<CertificateDraft>> allowed() {
    return List.of(
        new Row<>(COMPOSE, leaf().additionalNames("DNS:" + COMPOSE), IN),
        new Row<>(ISTIO, leaf().additionalNames("DNS:" + ISTIO), IN),
        new Row<>(POD, leaf().additionalNames("DNS:" + POD), IN),
        new Row<>("253 characters", leaf().additionalNames("DNS:" + LONG), IN),
        new Row<>("other case", leaf().additionalNames("DNS:uPPER.example"), IN),
        new Row<>("final dot in the flag", leaf().additionalNames("DNS:dot.example"), IN),
        new Row<>("final dot in both", leaf().additionalNames("DNS:dot.example."), IN),
        new Row<>(
            "final dot in the certificate", leaf().additionalNames("DNS:upper.example."), OUT),
        new Row<>("wildcard", leaf().additionalNames("DNS:*.b.svc"), IN),
        new Row<>(
            "wildcard for an underscore", leaf().additionalNames("DNS:*.project_default"), IN),
        new Row<>("wildcard for two labels", leaf().additionalNames("DNS:*.svc"), OUT),
        new Row<>("wildcard in a label", leaf().additionalNames("DNS:a*.b.svc"), OUT),
        new Row<>("IPv6", leaf().additionalNames("IP:fd00:0:0:0:0:0:0:1"), IN),
        new Row<>("IPv6, brackets in the flag", leaf().additionalNames("IP:fd00::2"), IN),
        new Row<>("IPv6 as a DNS name", leaf().additionalNames("DNS:fd00::1"), OUT),
        new Row<>(
            "beside a URI without a scheme", leaf().additionalNames("URI:x", "DNS:a.b.svc"), IN),
        new Row<>("only the common name", leaf().subject("CN=a.b.svc"), OUT));
  }

  /** Returns the certificates to present as a member that connects from 127.0.0.1. */
  static List<Row<CertificateDraft>> callers() {
    return List.of(
        new Row<>("another address", leaf().names("IP:127.0.0.3"), OUT),
        new Row<>("a name of another address", leaf().names("DNS:elsewhere.example"), OUT),
        new Row<>("a name of the address", leaf().names("IP:127.0.0.3", "DNS:localhost"), IN),
        new Row<>("a name with an underscore", leaf().names("DNS:etcd_1"), IN),
        new Row<>("a name with several addresses", leaf().names("DNS:two.example"), IN),
        new Row<>("wildcard for the reverse name", leaf().names("DNS:*.default.svc"), IN),
        new Row<>("wildcard for other names", leaf().names("DNS:*.other.svc"), OUT),
        new Row<>("only a URI", leaf().names("URI:spiffe://cluster.local/a"), IN));
  }

  /**
   * Returns the test cases for outgoing connections. The first few are also run with the
   * command-line client.
   */
  static List<Row<Dialled>> dialled() {
    return List.of(
        dialled(COMPOSE, COMPOSE, "DNS:" + COMPOSE, IN),
        dialled("underscore, certificate for its address", "etcd_1", "IP:127.0.0.1", OUT),
        dialled("first address is dead", "two.example", "DNS:two.example", IN),
        dialled("etcd_1", "etcd_1", "DNS:etcd_1", IN),
        dialled(ISTIO, ISTIO, "DNS:" + ISTIO, IN),
        dialled(POD, POD, "DNS:" + POD, IN),
        dialled("253 characters", LONG, "DNS:" + LONG, IN),
        dialled("other case", "LOCALHOST", "DNS:LocalHost", IN),
        dialled("wildcard", MEMBER, "DNS:*.rowan.default.svc", IN),
        dialled("wildcard for an underscore", COMPOSE, "DNS:*.project_default", IN),
        dialled("wildcard for two labels", MEMBER, "DNS:*.default.svc", OUT),
        dialled("wildcard in a label", MEMBER, "DNS:rowan-*.rowan.default.svc", OUT),
        dialled("final dot in the URL", MEMBER + ".", "DNS:" + MEMBER, IN),
        dialled("final dot in the certificate", MEMBER, "DNS:" + MEMBER + ".", OUT),
        dialled("IPv6 address", "[::ffff:127.0.0.1]", "IP:127.0.0.1", IN),
        dialled("address as a DNS name", "127.0.0.1", "DNS:127.0.0.1", OUT),
        new Row<>(
            "only the common name",
            new Dialled(
                "localhost",
                leaf().subject("CN=localhost").without(Extension.subjectAlternativeName)),
            OUT));
  }

  private static Row<Dialled> dialled(String name, String host, String names, String expected) {
    return new Row<>(name, new Dialled(host, leaf().names(names)), expected);
  }
}
