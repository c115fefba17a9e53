package dev.rowan.it.tls;

import static dev.rowan.it.tls.CertificateDraft.ca;
import static dev.rowan.it.tls.CertificateDraft.leaf;
import static dev.rowan.it.tls.IssuedCertificate.pem;
import static dev.rowan.it.tls.Row.IN;
import static dev.rowan.it.tls.Row.OUT;

import java.io.IOException;
import java.util.List;
import java.util.function.Function;
import org.bouncycastle.asn1.pkcs.PrivateKeyInfo;
import org.bouncycastle.asn1.sec.ECPrivateKey;
import org.bouncycastle.asn1.sec.SECObjectIdentifiers;
import org.bouncycastle.asn1.x509.KeyUsage;

/**
 * The contents of a server's certificate file and key file. The test result is "in" (accepted) if
 * the server can serve TLS with these files.
 */
record OwnFiles(IssuedCertificate issued, String certificate, String key) {

  static List<Row<OwnFiles>> rows(IssuedCertificate root) throws IOException {
    IssuedCertificate upper = ca().signedBy(root);
    IssuedCertificate lower = ca().signedBy(upper);
    String pkcs1 = pem("RSA PRIVATE KEY", inner(leaf().key(CertificateDraft.RSA).signedBy(root)));
    var ec = ECPrivateKey.getInstance(inner(leaf().signedBy(root)));
    var curve = SECObjectIdentifiers.secp256r1;
    String sec1 = pem("EC PRIVATE KEY", new ECPrivateKey(256, ec.getKey(), curve).getEncoded());
    String parameters = pem("EC PARAMETERS", curve.getEncoded());
    String attributes = "Bag Attributes\n    friendlyName: a\nKey Attributes: <No Attributes>\n";
    return List.of(
        new Row<>("PKCS#8", usual(leaf().signedBy(root)), IN),
        new Row<>(
            "PKCS#8, Ed25519",
            usual(leaf().key(CertificateDraft.keys("Ed25519", 255)).signedBy(root)),
            IN),
        new Row<>("PKCS#1", withKey(leaf().key(CertificateDraft.RSA).signedBy(root), pkcs1), IN),
        new Row<>(
            "PKCS#1 labelled as PKCS#8",
            withKey(
                leaf().key(CertificateDraft.RSA).signedBy(root), pkcs1.replace("RSA PRI", "PRI")),
            IN),
        new Row<>(
            "PKCS#8 labelled as SEC1",
            singleFile(root, it -> it.pem() + it.keyPem().replace("PRIVATE KEY", "EC PRIVATE KEY")),
            IN),
        new Row<>("SEC1", withKey(leaf().signedBy(root), sec1), IN),
        new Row<>(
            "SEC1 after EC PARAMETERS", withKey(leaf().signedBy(root), parameters + sec1), IN),
        new Row<>("another certificate's key", withKey(leaf().signedBy(root), pkcs1), OUT),
        new Row<>(
            "old key commented out",
            withKey(leaf().signedBy(root), pkcs1.replaceAll("(?m)^", "# ") + sec1),
            IN),
        new Row<>("certificate, then key", singleFile(root, it -> it.pem() + it.keyPem()), IN),
        new Row<>(
            "CRLF", singleFile(root, it -> (it.pem() + it.keyPem()).replace("\n", "\r\n")), IN),
        new Row<>("no final newline", singleFile(root, it -> it.keyPem() + it.pem().strip()), IN),
        new Row<>(
            "bag attributes",
            singleFile(root, it -> attributes + it.pem() + attributes + it.keyPem()),
            IN),
        new Row<>(
            "comments",
            singleFile(root, it -> "# a - b\n" + it.keyPem() + it.pem() + "---\n0\n"),
            IN),
        new Row<>(
            "old certificate commented out",
            singleFile(root, it -> root.pem().replaceAll("(?m)^", "# ") + it.pem() + it.keyPem()),
            IN),
        new Row<>(
            "with an unknown block",
            singleFile(root, it -> pem("OTHER", new byte[9]) + it.pem() + it.keyPem()),
            IN),
        new Row<>(
            "byte order mark", singleFile(root, it -> "\ufeff" + it.pem() + it.keyPem()), OUT, IN),
        new Row<>(
            "CA before the certificate",
            singleFile(root, it -> root.pem() + it.pem() + it.keyPem()),
            OUT),
        new Row<>("chain out of order", usual(leaf().signedBy(lower).with(root, upper, lower)), IN),
        new Row<>(
            "chain with duplicates", usual(leaf().signedBy(lower).with(lower, lower, upper)), IN),
        new Row<>(
            "chain with a stranger", usual(leaf().signedBy(root).with(ca().selfSigned())), IN),
        new Row<>("expired", usual(leaf().expired().signedBy(root)), IN),
        new Row<>(
            "only keyEncipherment",
            usual(leaf().usage(KeyUsage.keyEncipherment).signedBy(root)),
            IN),
        new Row<>(
            "cert-manager: tls.crt and tls.key",
            withKey(Chains.ofCertManager().chainedTo(upper), pkcs1),
            IN),
        new Row<>(
            "cert-manager: self-signed", withKey(Chains.ofCertManager().selfSigned(), pkcs1), IN),
        new Row<>(
            "cert-manager: tls-combined.pem",
            combined(Chains.ofCertManager().chainedTo(upper), it -> pkcs1 + "\n" + it.pem()),
            IN));
  }

  private static byte[] inner(IssuedCertificate issued) throws IOException {
    return PrivateKeyInfo.getInstance(issued.keys().getPrivate().getEncoded())
        .parsePrivateKey()
        .toASN1Primitive()
        .getEncoded();
  }

  private static OwnFiles usual(IssuedCertificate issued) {
    return withKey(issued, issued.keyPem());
  }

  private static OwnFiles withKey(IssuedCertificate issued, String key) {
    return new OwnFiles(issued, issued.pem(), key);
  }

  /**
   * Issues a new certificate, and uses the same contents for the certificate file and the key file.
   */
  private static OwnFiles singleFile(
      IssuedCertificate root, Function<IssuedCertificate, String> text) {
    return combined(leaf().signedBy(root), text);
  }

  private static OwnFiles combined(
      IssuedCertificate issued, Function<IssuedCertificate, String> text) {
    return new OwnFiles(issued, text.apply(issued), text.apply(issued));
  }
}
