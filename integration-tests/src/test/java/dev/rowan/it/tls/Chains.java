package dev.rowan.it.tls;

import static dev.rowan.it.tls.CertificateDraft.ca;
import static dev.rowan.it.tls.CertificateDraft.caWithSameIdentity;
import static dev.rowan.it.tls.CertificateDraft.keys;
import static dev.rowan.it.tls.CertificateDraft.leaf;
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
 * certificates. A case may list three expected results: for a client connection, an incoming peer
 * connection, and an outgoing connection to a member or server.
 */
final class Chains {
  private static final String ONLY_AS_CLIENT = "in in out";
  private static final String ONLY_AS_SERVER = "out out in";
  private static final ASN1ObjectIdentifier UNKNOWN = new ASN1ObjectIdentifier("1.3.6.1.4.1.9.9");

  final List<Row<IssuedCertificate>> rows = new ArrayList<>();
  private final StringBuilder trusted = new StringBuilder();
  final IssuedCertificate root;

  Chains() {
    addCaFileRow("after a byte order mark", pem -> "\ufeff" + pem, OUT, IN);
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

  private IssuedCertificate trust(IssuedCertificate certificate) {
    trusted.append(certificate.with().pem());
    return certificate;
  }

  private void row(String name, IssuedCertificate presented, String expected) {
    rows.add(new Row<>(name, presented, expected));
  }

  /**
   * Adds three test cases, which use the given CA as a root, as an intermediate, and as a trusted
   * intermediate.
   */
  private void addCaRows(
      String name, Supplier<CertificateDraft> ca, CertificateDraft leaf, String expected) {
    row("root " + name, leaf.signedBy(trust(ca.get().selfSigned())), expected);
    row("intermediate " + name, leaf.chainedTo(ca.get().signedBy(root)), expected);
    IssuedCertificate unknown = ca().selfSigned();
    row("trusted intermediate " + name, leaf.signedBy(trust(ca.get().signedBy(unknown))), expected);
  }

  private void validity() {
    row("usual", leaf().signedBy(root), IN);
    row("expired", leaf().expired().signedBy(root), OUT);
    row("not yet valid", leaf().future().signedBy(root), OUT);
    row("of an unknown CA, sent along", leaf().chainedTo(ca().selfSigned()), OUT);
    IssuedCertificate impostor = caWithSameIdentity(root).key(keys("EC", 256)).selfSigned();
    row("of a CA with the trusted name and another key", leaf().chainedTo(impostor), OUT);
    addCaRows("valid", CertificateDraft::ca, leaf(), IN);
    addCaRows("expired", () -> ca().expired(), leaf(), OUT);
    addCaRows("not yet valid", () -> ca().future(), leaf(), OUT);
  }

  private void usages() {
    row("for clients", leaf().purposes(id_kp_clientAuth).signedBy(root), ONLY_AS_CLIENT);
    row("for servers", leaf().purposes(id_kp_serverAuth).signedBy(root), ONLY_AS_SERVER);
    row("for any purpose", leaf().purposes(anyExtendedKeyUsage).signedBy(root), IN);
    row("for code signing", leaf().purposes(id_kp_codeSigning).signedBy(root), OUT);
    row("only keyEncipherment", leaf().usage(KeyUsage.keyEncipherment).signedBy(root), IN);
    var netscape = new NetscapeCertType(NetscapeCertType.sslServer);
    row(
        "nsCertType=server",
        leaf().extension(MiscObjectIdentifiers.netscapeCertType, false, netscape).signedBy(root),
        IN);
    addCaRows("for servers", () -> ca().purposes(id_kp_serverAuth), leaf(), ONLY_AS_SERVER);
    addCaRows("for clients", () -> ca().purposes(id_kp_clientAuth), leaf(), ONLY_AS_CLIENT);
    addCaRows("for any purpose", () -> ca().purposes(anyExtendedKeyUsage), leaf(), IN);
    addCaRows("without keyCertSign", () -> ca().usage(KeyUsage.digitalSignature), leaf(), OUT);
    var no = new BasicConstraints(false);
    addCaRows(
        "with CA:FALSE", () -> ca().extension(Extension.basicConstraints, true, no), leaf(), OUT);
    Supplier<CertificateDraft> version1 = () -> ca().without(Extension.basicConstraints);
    addCaRows(
        "without basic constraints", () -> version1.get().usage(KeyUsage.keyCertSign), leaf(), OUT);
    row("root of version 1", leaf().signedBy(trust(version1.get().selfSigned())), IN);
    row("intermediate of version 1", leaf().chainedTo(version1.get().signedBy(root)), OUT);
    row(
        "version 1",
        leaf().without(Extension.subjectAlternativeName).signedBy(root),
        ONLY_AS_CLIENT);
  }

  private void lengths() {
    addCaRows("pathlen:0", () -> ca().pathLength(0), leaf(), IN);
    IssuedCertificate none = trust(ca().pathLength(0).selfSigned());
    row("intermediate below a root with pathlen:0", leaf().chainedTo(ca().signedBy(none)), OUT);
    IssuedCertificate sameName = caWithSameIdentity(none).key(keys("EC", 256)).signedBy(none);
    row("self-issued intermediate below pathlen:0", leaf().chainedTo(sameName), OUT);
    IssuedCertificate one = trust(ca().pathLength(1).selfSigned());
    row("one intermediate below pathlen:1", leaf().chainedTo(ca().signedBy(one)), IN);
    row(
        "two intermediates below pathlen:1",
        leaf().chainedTo(ca().chainedTo(ca().signedBy(one))),
        OUT);
    IssuedCertificate deep = ca().signedBy(root);
    for (int i = 1; i < 11; i++) {
      deep = ca().chainedTo(deep);
    }
    row("eleven intermediates", leaf().chainedTo(deep), IN);
  }

  private void constraints() {
    Supplier<CertificateDraft> narrow = () -> ca().permitting(true, "DNS:.a.example");
    addCaRows(
        "permits the name",
        narrow,
        leaf().additionalNames("DNS:x_1.a.example", "DNS:*.a.example"),
        IN);
    addCaRows(
        "permits other names",
        narrow,
        leaf().additionalNames("DNS:x.a.example", "DNS:x.b.example"),
        OUT);
    addCaRows("constrains names, none but a common name", narrow, leaf().subject("CN=alice"), IN);
    addCaRows(
        "excludes the name",
        () -> ca().excluding("DNS:b.example"),
        leaf().additionalNames("DNS:X.B.example"),
        OUT);
    addCaRows("permits other addresses", () -> ca().permitting(true, "IP:10.0.0.0/8"), leaf(), OUT);
    IssuedCertificate top = trust(narrow.get().selfSigned());
    row(
        "constraint with a dot, the domain itself",
        leaf().additionalNames("DNS:a.example").signedBy(top),
        OUT);
    row(
        "constrained name with a final dot",
        leaf().additionalNames("DNS:x.a.example.").signedBy(top),
        OUT);
    row(
        "constrained, URI without a host",
        leaf().additionalNames("URI:urn:x:y").signedBy(top),
        OUT);
    row(
        "constrained, wrong name beside a URI without a scheme",
        leaf().additionalNames("URI:x", "DNS:b.example").signedBy(top),
        OUT);
    IssuedCertificate middle =
        ca().permitting(true, "DNS:x.a.example", "IP:127.0.0.0/8").signedBy(top);
    row(
        "within two constraints",
        leaf().additionalNames("DNS:y.x.a.example").chainedTo(middle),
        IN);
    row(
        "within the root's constraint only",
        leaf().additionalNames("DNS:y.a.example").chainedTo(middle),
        OUT);
    IssuedCertificate wider = ca().permitting(true, "DNS:example").signedBy(top);
    row(
        "within the intermediate's constraint only",
        leaf().additionalNames("DNS:b.example").chainedTo(wider),
        OUT);
    row(
        "intermediate's own name is outside",
        leaf().chainedTo(ca().names("DNS:b.example").signedBy(top)),
        OUT);
    IssuedCertificate but =
        trust(ca().excluding("DNS:x.a.example", "email:a.example").selfSigned());
    row(
        "wildcard over an excluded name",
        leaf().additionalNames("DNS:*.a.example").signedBy(but),
        OUT);
    row("beside an excluded name", leaf().additionalNames("DNS:y.a.example").signedBy(but), IN);
    row(
        "email below an excluded domain",
        leaf().additionalNames("email:a@x.a.example").signedBy(but),
        OUT);
    IssuedCertificate spiffe = trust(ca().permitting(false, "URI:cluster.local").selfSigned());
    row(
        "URI in the permitted domain",
        leaf().additionalNames("URI:spiffe://cluster.local/a").signedBy(spiffe),
        IN);
    row(
        "URI below the permitted domain",
        leaf().additionalNames("URI:spiffe://x.cluster.local/a").signedBy(spiffe),
        IN);
    row(
        "URI of another domain",
        leaf().additionalNames("URI:spiffe://other.local/a").signedBy(spiffe),
        OUT);
    addCaRows("constrains subjects", () -> ca().permitting(false, "dirName:O=x"), leaf(), IN);
    addCaRows(
        "constrains subjects, critical",
        () -> ca().permitting(true, "dirName:O=x"),
        leaf().subject("O=x"),
        OUT);
    IssuedCertificate all = trust(ca().permitting(true, "DNS:").selfSigned());
    rows.add(
        new Row<>(
            "permits the empty name",
            leaf().additionalNames("DNS:a.example").signedBy(all),
            IN,
            OUT));
    IssuedCertificate noNames = trust(ca().excluding("DNS:").selfSigned());
    row("excludes the empty name", leaf().additionalNames("DNS:a.example").signedBy(noNames), OUT);
    row("excludes the empty name, only an address", leaf().signedBy(noNames), IN);
    IssuedCertificate odd = trust(ca().permitting(false, "URI:my_domain").selfSigned());
    rows.add(new Row<>("URI constraint with an underscore", leaf().signedBy(odd), IN, OUT));
  }

  private void extensions() {
    row("unknown extension", leaf().extension(UNKNOWN, false, DERNull.INSTANCE).signedBy(root), IN);
    row(
        "unknown critical extension",
        leaf().extension(UNKNOWN, true, DERNull.INSTANCE).signedBy(root),
        OUT);
    addCaRows(
        "with an unknown critical extension",
        () -> ca().extension(UNKNOWN, true, DERNull.INSTANCE),
        leaf(),
        OUT);
    row("negative serial number", leaf().negativeSerial().signedBy(root), OUT);
    row("URI without a scheme", leaf().additionalNames("URI:etcd-client").signedBy(root), IN);
    var policies = new CertificatePolicies(new PolicyInformation(UNKNOWN));
    IssuedCertificate strict =
        ca().extension(Extension.certificatePolicies, true, policies)
            .extension(
                Extension.policyConstraints, true, new PolicyConstraints(BigInteger.ZERO, null))
            .signedBy(root);
    row(
        "with the required policy",
        leaf().extension(Extension.certificatePolicies, true, policies).chainedTo(strict),
        IN);
    row("without the required policy", leaf().chainedTo(strict), OUT);
    var id = new SubjectKeyIdentifier(new byte[] {1});
    var other = new AuthorityKeyIdentifier(new byte[] {2});
    IssuedCertificate identified =
        trust(ca().extension(Extension.subjectKeyIdentifier, false, id).selfSigned());
    row(
        "another authority key id",
        leaf().extension(Extension.authorityKeyIdentifier, false, other).signedBy(identified),
        IN);
  }

  private void algorithms() {
    row("signed with SHA-1", leaf().signature("SHA1withECDSA").signedBy(root), OUT);
    row("signed with SHA-224", leaf().signature("SHA224withECDSA").signedBy(root), OUT);
    row("signed with SHA-512", leaf().signature("SHA512withECDSA").signedBy(root), IN);
    row(
        "intermediate signed with SHA-1",
        leaf().chainedTo(ca().signature("SHA1withECDSA").signedBy(root)),
        OUT);
    row(
        "root signed with SHA-1",
        leaf().signedBy(trust(ca().signature("SHA1withECDSA").selfSigned())),
        IN);
    IssuedCertificate rsa =
        trust(ca().key(CertificateDraft.RSA).signature("MD5withRSA").selfSigned());
    row("root signed with MD5", leaf().signedBy(rsa), IN);
    row("signed with MD5", leaf().signature("MD5withRSA").signedBy(rsa), OUT);
    row("signed with RSA-PSS", leaf().signature("SHA256withRSAandMGF1").signedBy(rsa), IN);
    row("RSA 1024", leaf().key(keys("RSA", 1024)).signedBy(root), IN);
    row("root with RSA 512", leaf().signedBy(trust(ca().key(keys("RSA", 512)).selfSigned())), OUT);
    row("P-384", leaf().key(keys("EC", 384)).signedBy(root), IN);
    row("P-521", leaf().key(keys("EC", 521)).signedBy(root), IN);
    IssuedCertificate ed = trust(ca().key(keys("Ed25519", 255)).selfSigned());
    row("Ed25519", leaf().key(keys("Ed25519", 255)).signedBy(ed), IN);
    row(
        "intermediate with Ed448",
        leaf().signature("Ed448").chainedTo(ca().key(keys("Ed448", 448)).signedBy(root)),
        OUT);
  }

  private void trustedLeaves() {
    row("itself trusted", trust(leaf().selfSigned()), IN);
    row("itself trusted, its issuer not", trust(leaf().signedBy(ca().selfSigned())), IN);
    row("itself trusted, expired", trust(leaf().expired().selfSigned()), OUT);
    row("itself trusted, not yet valid", trust(leaf().future().selfSigned()), OUT);
    row(
        "itself trusted, for servers",
        trust(leaf().purposes(id_kp_serverAuth).selfSigned()),
        ONLY_AS_SERVER);
    row(
        "itself trusted, signed with SHA-1",
        trust(leaf().signature("SHA1withECDSA").selfSigned()),
        IN);
    row(
        "itself trusted, unknown critical extension",
        trust(leaf().extension(UNKNOWN, true, DERNull.INSTANCE).selfSigned()),
        OUT);
    row("itself a trusted CA", trust(ca().additionalNames().selfSigned()), IN);
    row(
        "renewed copy of a trusted CA",
        caWithSameIdentity(trust(ca().additionalNames().selfSigned()))
            .additionalNames()
            .selfSigned(),
        OUT);
    row("of a trusted leaf", leaf().signedBy(trust(leaf().selfSigned())), OUT);
  }

  private void candidates() {
    IssuedCertificate old = trust(ca().expired().selfSigned());
    trust(caWithSameIdentity(old).selfSigned());
    row("expired root, then its renewal", leaf().signedBy(old), IN);
    row("expired root sent along, its renewal trusted", leaf().chainedTo(old), IN);
    IssuedCertificate renewed = trust(ca().selfSigned());
    trust(caWithSameIdentity(renewed).expired().selfSigned());
    row("renewed root, then the expired one", leaf().signedBy(renewed), IN);
    IssuedCertificate gone = trust(ca().expired().selfSigned());
    row(
        "expired root trusted, its renewal sent along",
        leaf().chainedTo(caWithSameIdentity(gone).selfSigned()),
        OUT);
    row(
        "expired root, cross-signed by a valid one",
        leaf().chainedTo(caWithSameIdentity(gone).signedBy(root)),
        IN);
    row(
        "second root of one name",
        leaf().signedBy(trust(caWithSameIdentity(root).key(keys("EC", 256)).selfSigned())),
        IN);
    IssuedCertificate middle = ca().signedBy(root);
    IssuedCertificate below = leaf().signedBy(middle);
    row(
        "expired intermediate, then its renewal",
        below.with(caWithSameIdentity(middle).expired().signedBy(root), middle),
        IN);
    row(
        "cross-signed by an expired root first",
        below.with(caWithSameIdentity(middle).signedBy(gone), middle),
        IN);
    row(
        "cross-signed by an unknown root first",
        below.with(caWithSameIdentity(middle).chainedTo(ca().selfSigned()), middle),
        IN);
    row(
        "intermediate for other purposes first",
        below.with(caWithSameIdentity(middle).purposes(id_kp_codeSigning).signedBy(root), middle),
        IN);
    IssuedCertificate one = ca().selfSigned();
    IssuedCertificate other = ca().signedBy(one);
    row(
        "intermediates that sign each other",
        leaf().signedBy(one).with(caWithSameIdentity(one).signedBy(other), other),
        OUT);
    row(
        "valid trusted intermediate of an expired root",
        leaf().signedBy(trust(ca().signedBy(gone))),
        IN);
  }

  private void assembled() {
    IssuedCertificate upper = ca().signedBy(root);
    IssuedCertificate lower = ca().signedBy(upper);
    IssuedCertificate own = leaf().signedBy(lower);
    row("chain in order", own.with(lower, upper), IN);
    row("chain out of order", own.with(root, upper, lower), IN);
    row("chain with duplicates", own.with(own, lower, lower, upper, upper), IN);
    row("chain with the root", own.with(lower, upper, root), IN);
    row("chain with an expired stranger", own.with(ca().expired().selfSigned(), lower, upper), IN);
    Stream<IssuedCertificate> bundle = Stream.generate(() -> leaf().selfSigned()).limit(20);
    row(
        "chain after 20 strangers",
        own.with(Stream.concat(bundle, Stream.of(lower, upper)).toArray(IssuedCertificate[]::new)),
        IN);
    row("chain with a gap", own.with(lower), OUT);
    row("stranger before a valid chain", leaf().selfSigned().with(own, lower, upper), OUT);
  }

  /**
   * Returns a certificate with an empty subject, as cert-manager issues for a Certificate without a
   * common name.
   */
  static CertificateDraft ofCertManager() {
    return leaf()
        .key(CertificateDraft.RSA)
        .subject("")
        .usage(KeyUsage.digitalSignature | KeyUsage.keyEncipherment)
        .extension(Extension.basicConstraints, true, new BasicConstraints(false))
        .criticalNames("DNS:*.rowan.default.svc", "IP:127.0.0.1");
  }

  private void emptyNames() {
    row("cert-manager: no subject, default usages", ofCertManager().signedBy(root), IN);
    row("cert-manager: self-signed, no issuer", trust(ofCertManager().selfSigned()), IN);
    row("cert-manager: self-signed, not trusted", ofCertManager().selfSigned(), OUT);
    row("cert-manager: self-signed, expired", trust(ofCertManager().expired().selfSigned()), OUT);
    IssuedCertificate nameless =
        trust(ca().subject("").criticalNames("DNS:ca.example").selfSigned());
    row("cert-manager: of a CA without a subject", ofCertManager().signedBy(nameless), IN);
    row("no issuer, forged", leaf().signedBy(ca().subject("").selfSigned()), OUT);
    row("no subject, names not critical", leaf().subject("").signedBy(root), IN);
    CertificateDraft bare = leaf().subject("").without(Extension.subjectAlternativeName);
    row(
        "no subject, no names",
        bare.usage(KeyUsage.digitalSignature).signedBy(root),
        ONLY_AS_CLIENT);
  }

  private void trustedFile() {
    addCaFileRow("with CRLF", pem -> pem.replace("\n", "\r\n"), IN, IN);
    addCaFileRow("between comments", pem -> "# Zertifikat für\n\n" + pem + "-- end --\n", IN, IN);
    addCaFileRow(
        "with bag attributes", pem -> "Bag Attributes\n    localKeyID: 01\n" + pem, IN, IN);
    addCaFileRow("with blanks at line ends", pem -> pem.replace("\n", " \n"), IN, IN);
    addCaFileRow("twice", pem -> pem + pem, IN, IN);
    addCaFileRow("commented out", pem -> pem.replaceAll("(?m)^", "# "), OUT, OUT);
    addCaFileRow("commented out without blanks", pem -> pem.replaceAll("(?m)^", "#"), OUT, OUT);
    addCaFileRow("cut off", pem -> pem.substring(0, 200) + "\n", OUT, OUT);
    addCaFileRow("after one that is cut off", pem -> pem, IN, IN);
    addCaFileRow("indented", pem -> pem.indent(4), OUT, IN);
    addCaFileRow("joined without a newline", pem -> pem.strip() + pem, OUT, IN);
    addCaFileRow("without a final newline", String::strip, IN, IN);
  }

  private void addCaFileRow(String how, UnaryOperator<String> form, String etcd, String rowan) {
    IssuedCertificate ca = ca().selfSigned();
    trusted.append(form.apply(ca.pem()));
    rows.add(new Row<>("CA file: " + how, leaf().signedBy(ca), etcd, rowan));
  }
}
