package dev.rowan.it.tls;

import static dev.rowan.it.tls.Draft.ca;
import static dev.rowan.it.tls.Draft.keys;
import static dev.rowan.it.tls.Draft.leaf;
import static dev.rowan.it.tls.Draft.twin;
import static dev.rowan.it.tls.Row.IN;
import static dev.rowan.it.tls.Row.OUT;
import static org.bouncycastle.asn1.x509.KeyPurposeId.anyExtendedKeyUsage;
import static org.bouncycastle.asn1.x509.KeyPurposeId.id_kp_clientAuth;
import static org.bouncycastle.asn1.x509.KeyPurposeId.id_kp_codeSigning;
import static org.bouncycastle.asn1.x509.KeyPurposeId.id_kp_serverAuth;

import java.math.BigInteger;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Supplier;
import java.util.function.UnaryOperator;
import java.util.stream.Stream;
import org.bouncycastle.asn1.ASN1ObjectIdentifier;
import org.bouncycastle.asn1.DERNull;
import org.bouncycastle.asn1.misc.MiscObjectIdentifiers;
import org.bouncycastle.asn1.misc.NetscapeCertType;
import org.bouncycastle.asn1.x509.AuthorityKeyIdentifier;
import org.bouncycastle.asn1.x509.BasicConstraints;
import org.bouncycastle.asn1.x509.CertificatePolicies;
import org.bouncycastle.asn1.x509.Extension;
import org.bouncycastle.asn1.x509.KeyUsage;
import org.bouncycastle.asn1.x509.PolicyConstraints;
import org.bouncycastle.asn1.x509.PolicyInformation;
import org.bouncycastle.asn1.x509.SubjectKeyIdentifier;

/**
 * Test cases for certificates and certificate chains. All cases share one file of trusted
 * certificates. If an expected result has three words, they apply in order to a client connection,
 * an incoming peer connection, and an outgoing connection to a member or server.
 */
final class Chains {
  private static final String ONLY_CALLING = "in in out";
  private static final String ONLY_SERVING = "out out in";
  private static final ASN1ObjectIdentifier UNKNOWN = new ASN1ObjectIdentifier("1.3.6.1.4.1.9.9");

  final List<Row<Issued>> rows = new ArrayList<>();
  private final StringBuilder trusted = new StringBuilder();
  final Issued root;

  Chains() {
    written("after a byte order mark", pem -> "\ufeff" + pem, OUT, IN);
    root = trust(ca().selfSigned());
    validity();
    usages();
    lengths();
    constraints();
    extensions();
    algorithms();
    trustedLeaves();
    candidates();
    assembled();
    emptyNames();
    trustedFile();
  }

  String trusted() {
    return trusted.toString();
  }

  private Issued trust(Issued certificate) {
    trusted.append(certificate.with().pem());
    return certificate;
  }

  private void row(String name, Issued presented, String expected) {
    rows.add(new Row<>(name, presented, expected));
  }

  /**
   * Adds three test cases, which use the given CA as a root, as an intermediate, and as a trusted
   * intermediate.
   */
  private void anyCa(String name, Supplier<Draft> ca, Draft leaf, String expected) {
    row("root " + name, leaf.by(trust(ca.get().selfSigned())), expected);
    row("intermediate " + name, leaf.below(ca.get().by(root)), expected);
    Issued unknown = ca().selfSigned();
    row("trusted intermediate " + name, leaf.by(trust(ca.get().by(unknown))), expected);
  }

  private void validity() {
    row("usual", leaf().by(root), IN);
    row("expired", leaf().expired().by(root), OUT);
    row("not yet valid", leaf().future().by(root), OUT);
    row("of an unknown CA, sent along", leaf().below(ca().selfSigned()), OUT);
    Issued impostor = twin(root).key(keys("EC", 256)).selfSigned();
    row("of a CA with the trusted name and another key", leaf().below(impostor), OUT);
    anyCa("valid", Draft::ca, leaf(), IN);
    anyCa("expired", () -> ca().expired(), leaf(), OUT);
    anyCa("not yet valid", () -> ca().future(), leaf(), OUT);
  }

  private void usages() {
    row("for clients", leaf().purposes(id_kp_clientAuth).by(root), ONLY_CALLING);
    row("for servers", leaf().purposes(id_kp_serverAuth).by(root), ONLY_SERVING);
    row("for any purpose", leaf().purposes(anyExtendedKeyUsage).by(root), IN);
    row("for code signing", leaf().purposes(id_kp_codeSigning).by(root), OUT);
    row("only keyEncipherment", leaf().usage(KeyUsage.keyEncipherment).by(root), IN);
    var netscape = new NetscapeCertType(NetscapeCertType.sslServer);
    row(
        "nsCertType=server",
        leaf().extension(MiscObjectIdentifiers.netscapeCertType, false, netscape).by(root),
        IN);
    anyCa("for servers", () -> ca().purposes(id_kp_serverAuth), leaf(), ONLY_SERVING);
    anyCa("for clients", () -> ca().purposes(id_kp_clientAuth), leaf(), ONLY_CALLING);
    anyCa("for any purpose", () -> ca().purposes(anyExtendedKeyUsage), leaf(), IN);
    anyCa("without keyCertSign", () -> ca().usage(KeyUsage.digitalSignature), leaf(), OUT);
    var no = new BasicConstraints(false);
    anyCa("with CA:FALSE", () -> ca().extension(Extension.basicConstraints, true, no), leaf(), OUT);
    Supplier<Draft> version1 = () -> ca().without(Extension.basicConstraints);
    anyCa(
        "without basic constraints", () -> version1.get().usage(KeyUsage.keyCertSign), leaf(), OUT);
    row("root of version 1", leaf().by(trust(version1.get().selfSigned())), IN);
    row("intermediate of version 1", leaf().below(version1.get().by(root)), OUT);
    row("version 1", leaf().without(Extension.subjectAlternativeName).by(root), ONLY_CALLING);
  }

  private void lengths() {
    anyCa("pathlen:0", () -> ca().pathLength(0), leaf(), IN);
    Issued none = trust(ca().pathLength(0).selfSigned());
    row("intermediate below a root with pathlen:0", leaf().below(ca().by(none)), OUT);
    Issued sameName = twin(none).key(keys("EC", 256)).by(none);
    row("self-issued intermediate below pathlen:0", leaf().below(sameName), OUT);
    Issued one = trust(ca().pathLength(1).selfSigned());
    row("one intermediate below pathlen:1", leaf().below(ca().by(one)), IN);
    row("two intermediates below pathlen:1", leaf().below(ca().below(ca().by(one))), OUT);
    Issued deep = ca().by(root);
    for (int i = 1; i < 11; i++) {
      deep = ca().below(deep);
    }
    row("eleven intermediates", leaf().below(deep), IN);
  }

  private void constraints() {
    Supplier<Draft> narrow = () -> ca().permitting(true, "DNS:.a.example");
    anyCa("permits the name", narrow, leaf().also("DNS:x_1.a.example", "DNS:*.a.example"), IN);
    anyCa("permits other names", narrow, leaf().also("DNS:x.a.example", "DNS:x.b.example"), OUT);
    anyCa("constrains names, none but a common name", narrow, leaf().subject("CN=alice"), IN);
    anyCa(
        "excludes the name",
        () -> ca().excluding("DNS:b.example"),
        leaf().also("DNS:X.B.example"),
        OUT);
    anyCa("permits other addresses", () -> ca().permitting(true, "IP:10.0.0.0/8"), leaf(), OUT);
    Issued top = trust(narrow.get().selfSigned());
    row("constraint with a dot, the domain itself", leaf().also("DNS:a.example").by(top), OUT);
    row("constrained name with a final dot", leaf().also("DNS:x.a.example.").by(top), OUT);
    row("constrained, URI without a host", leaf().also("URI:urn:x:y").by(top), OUT);
    row(
        "constrained, wrong name beside a URI without a scheme",
        leaf().also("URI:x", "DNS:b.example").by(top),
        OUT);
    Issued middle = ca().permitting(true, "DNS:x.a.example", "IP:127.0.0.0/8").by(top);
    row("within two constraints", leaf().also("DNS:y.x.a.example").below(middle), IN);
    row("within the root's constraint only", leaf().also("DNS:y.a.example").below(middle), OUT);
    Issued wider = ca().permitting(true, "DNS:example").by(top);
    row(
        "within the intermediate's constraint only",
        leaf().also("DNS:b.example").below(wider),
        OUT);
    row(
        "intermediate's own name is outside",
        leaf().below(ca().names("DNS:b.example").by(top)),
        OUT);
    Issued but = trust(ca().excluding("DNS:x.a.example", "email:a.example").selfSigned());
    row("wildcard over an excluded name", leaf().also("DNS:*.a.example").by(but), OUT);
    row("beside an excluded name", leaf().also("DNS:y.a.example").by(but), IN);
    row("email below an excluded domain", leaf().also("email:a@x.a.example").by(but), OUT);
    Issued spiffe = trust(ca().permitting(false, "URI:cluster.local").selfSigned());
    row("URI in the permitted domain", leaf().also("URI:spiffe://cluster.local/a").by(spiffe), IN);
    row(
        "URI below the permitted domain",
        leaf().also("URI:spiffe://x.cluster.local/a").by(spiffe),
        IN);
    row("URI of another domain", leaf().also("URI:spiffe://other.local/a").by(spiffe), OUT);
    anyCa("constrains subjects", () -> ca().permitting(false, "dirName:O=x"), leaf(), IN);
    anyCa(
        "constrains subjects, critical",
        () -> ca().permitting(true, "dirName:O=x"),
        leaf().subject("O=x"),
        OUT);
    Issued all = trust(ca().permitting(true, "DNS:").selfSigned());
    rows.add(new Row<>("permits the empty name", leaf().also("DNS:a.example").by(all), IN, OUT));
    Issued noNames = trust(ca().excluding("DNS:").selfSigned());
    row("excludes the empty name", leaf().also("DNS:a.example").by(noNames), OUT);
    row("excludes the empty name, only an address", leaf().by(noNames), IN);
    Issued odd = trust(ca().permitting(false, "URI:my_domain").selfSigned());
    rows.add(new Row<>("URI constraint with an underscore", leaf().by(odd), IN, OUT));
  }

  private void extensions() {
    row("unknown extension", leaf().extension(UNKNOWN, false, DERNull.INSTANCE).by(root), IN);
    row(
        "unknown critical extension",
        leaf().extension(UNKNOWN, true, DERNull.INSTANCE).by(root),
        OUT);
    anyCa(
        "with an unknown critical extension",
        () -> ca().extension(UNKNOWN, true, DERNull.INSTANCE),
        leaf(),
        OUT);
    row("negative serial number", leaf().negativeSerial().by(root), OUT);
    row("URI without a scheme", leaf().also("URI:etcd-client").by(root), IN);
    var policies = new CertificatePolicies(new PolicyInformation(UNKNOWN));
    Issued strict =
        ca().extension(Extension.certificatePolicies, true, policies)
            .extension(
                Extension.policyConstraints, true, new PolicyConstraints(BigInteger.ZERO, null))
            .by(root);
    row(
        "with the required policy",
        leaf().extension(Extension.certificatePolicies, true, policies).below(strict),
        IN);
    row("without the required policy", leaf().below(strict), OUT);
    var id = new SubjectKeyIdentifier(new byte[] {1});
    var other = new AuthorityKeyIdentifier(new byte[] {2});
    Issued identified =
        trust(ca().extension(Extension.subjectKeyIdentifier, false, id).selfSigned());
    row(
        "another authority key id",
        leaf().extension(Extension.authorityKeyIdentifier, false, other).by(identified),
        IN);
  }

  private void algorithms() {
    row("signed with SHA-1", leaf().signature("SHA1withECDSA").by(root), OUT);
    row("signed with SHA-224", leaf().signature("SHA224withECDSA").by(root), OUT);
    row("signed with SHA-512", leaf().signature("SHA512withECDSA").by(root), IN);
    row(
        "intermediate signed with SHA-1",
        leaf().below(ca().signature("SHA1withECDSA").by(root)),
        OUT);
    row(
        "root signed with SHA-1",
        leaf().by(trust(ca().signature("SHA1withECDSA").selfSigned())),
        IN);
    Issued rsa = trust(ca().key(Draft.RSA).signature("MD5withRSA").selfSigned());
    row("root signed with MD5", leaf().by(rsa), IN);
    row("signed with MD5", leaf().signature("MD5withRSA").by(rsa), OUT);
    row("signed with RSA-PSS", leaf().signature("SHA256withRSAandMGF1").by(rsa), IN);
    row("RSA 1024", leaf().key(keys("RSA", 1024)).by(root), IN);
    row("root with RSA 512", leaf().by(trust(ca().key(keys("RSA", 512)).selfSigned())), OUT);
    row("P-384", leaf().key(keys("EC", 384)).by(root), IN);
    row("P-521", leaf().key(keys("EC", 521)).by(root), IN);
    Issued ed = trust(ca().key(keys("Ed25519", 255)).selfSigned());
    row("Ed25519", leaf().key(keys("Ed25519", 255)).by(ed), IN);
    row(
        "intermediate with Ed448",
        leaf().signature("Ed448").below(ca().key(keys("Ed448", 448)).by(root)),
        OUT);
  }

  private void trustedLeaves() {
    row("itself trusted", trust(leaf().selfSigned()), IN);
    row("itself trusted, its issuer not", trust(leaf().by(ca().selfSigned())), IN);
    row("itself trusted, expired", trust(leaf().expired().selfSigned()), OUT);
    row("itself trusted, not yet valid", trust(leaf().future().selfSigned()), OUT);
    row(
        "itself trusted, for servers",
        trust(leaf().purposes(id_kp_serverAuth).selfSigned()),
        ONLY_SERVING);
    row(
        "itself trusted, signed with SHA-1",
        trust(leaf().signature("SHA1withECDSA").selfSigned()),
        IN);
    row(
        "itself trusted, unknown critical extension",
        trust(leaf().extension(UNKNOWN, true, DERNull.INSTANCE).selfSigned()),
        OUT);
    row("itself a trusted CA", trust(ca().also().selfSigned()), IN);
    row(
        "renewed copy of a trusted CA",
        twin(trust(ca().also().selfSigned())).also().selfSigned(),
        OUT);
    row("of a trusted leaf", leaf().by(trust(leaf().selfSigned())), OUT);
  }

  private void candidates() {
    Issued old = trust(ca().expired().selfSigned());
    trust(twin(old).selfSigned());
    row("expired root, then its renewal", leaf().by(old), IN);
    row("expired root sent along, its renewal trusted", leaf().below(old), IN);
    Issued renewed = trust(ca().selfSigned());
    trust(twin(renewed).expired().selfSigned());
    row("renewed root, then the expired one", leaf().by(renewed), IN);
    Issued gone = trust(ca().expired().selfSigned());
    row("expired root trusted, its renewal sent along", leaf().below(twin(gone).selfSigned()), OUT);
    row("expired root, cross-signed by a valid one", leaf().below(twin(gone).by(root)), IN);
    row(
        "second root of one name",
        leaf().by(trust(twin(root).key(keys("EC", 256)).selfSigned())),
        IN);
    Issued middle = ca().by(root);
    Issued below = leaf().by(middle);
    row(
        "expired intermediate, then its renewal",
        below.with(twin(middle).expired().by(root), middle),
        IN);
    row("cross-signed by an expired root first", below.with(twin(middle).by(gone), middle), IN);
    row(
        "cross-signed by an unknown root first",
        below.with(twin(middle).below(ca().selfSigned()), middle),
        IN);
    row(
        "intermediate for other purposes first",
        below.with(twin(middle).purposes(id_kp_codeSigning).by(root), middle),
        IN);
    Issued one = ca().selfSigned();
    Issued other = ca().by(one);
    row("intermediates that sign each other", leaf().by(one).with(twin(one).by(other), other), OUT);
    row("valid trusted intermediate of an expired root", leaf().by(trust(ca().by(gone))), IN);
  }

  private void assembled() {
    Issued upper = ca().by(root);
    Issued lower = ca().by(upper);
    Issued own = leaf().by(lower);
    row("chain in order", own.with(lower, upper), IN);
    row("chain out of order", own.with(root, upper, lower), IN);
    row("chain with duplicates", own.with(own, lower, lower, upper, upper), IN);
    row("chain with the root", own.with(lower, upper, root), IN);
    row("chain with an expired stranger", own.with(ca().expired().selfSigned(), lower, upper), IN);
    Stream<Issued> bundle = Stream.generate(() -> leaf().selfSigned()).limit(20);
    row(
        "chain after 20 strangers",
        own.with(Stream.concat(bundle, Stream.of(lower, upper)).toArray(Issued[]::new)),
        IN);
    row("chain with a gap", own.with(lower), OUT);
    row("stranger before a valid chain", leaf().selfSigned().with(own, lower, upper), OUT);
  }

  /**
   * Returns a certificate with an empty subject, as cert-manager issues for a Certificate without a
   * common name.
   */
  static Draft ofCertManager() {
    return leaf()
        .key(Draft.RSA)
        .subject("")
        .usage(KeyUsage.digitalSignature | KeyUsage.keyEncipherment)
        .extension(Extension.basicConstraints, true, new BasicConstraints(false))
        .criticalNames("DNS:*.rowan.default.svc", "IP:127.0.0.1");
  }

  private void emptyNames() {
    row("cert-manager: no subject, default usages", ofCertManager().by(root), IN);
    row("cert-manager: self-signed, no issuer", trust(ofCertManager().selfSigned()), IN);
    row("cert-manager: self-signed, not trusted", ofCertManager().selfSigned(), OUT);
    row("cert-manager: self-signed, expired", trust(ofCertManager().expired().selfSigned()), OUT);
    Issued nameless = trust(ca().subject("").criticalNames("DNS:ca.example").selfSigned());
    row("cert-manager: of a CA without a subject", ofCertManager().by(nameless), IN);
    row("no issuer, forged", leaf().by(ca().subject("").selfSigned()), OUT);
    row("no subject, names not critical", leaf().subject("").by(root), IN);
    Draft bare = leaf().subject("").without(Extension.subjectAlternativeName);
    row("no subject, no names", bare.usage(KeyUsage.digitalSignature).by(root), ONLY_CALLING);
  }

  private void trustedFile() {
    written("with CRLF", pem -> pem.replace("\n", "\r\n"), IN, IN);
    written("between comments", pem -> "# Zertifikat für\n\n" + pem + "-- end --\n", IN, IN);
    written("with bag attributes", pem -> "Bag Attributes\n    localKeyID: 01\n" + pem, IN, IN);
    written("with blanks at line ends", pem -> pem.replace("\n", " \n"), IN, IN);
    written("twice", pem -> pem + pem, IN, IN);
    written("commented out", pem -> pem.replaceAll("(?m)^", "# "), OUT, OUT);
    written("commented out without blanks", pem -> pem.replaceAll("(?m)^", "#"), OUT, OUT);
    written("cut off", pem -> pem.substring(0, 200) + "\n", OUT, OUT);
    written("after one that is cut off", pem -> pem, IN, IN);
    written("indented", pem -> pem.indent(4), OUT, IN);
    written("joined without a newline", pem -> pem.strip() + pem, OUT, IN);
    written("without a final newline", String::strip, IN, IN);
  }

  private void written(String how, UnaryOperator<String> form, String etcd, String rowan) {
    Issued ca = ca().selfSigned();
    trusted.append(form.apply(ca.pem()));
    rows.add(new Row<>("CA file: " + how, leaf().by(ca), etcd, rowan));
  }
}
