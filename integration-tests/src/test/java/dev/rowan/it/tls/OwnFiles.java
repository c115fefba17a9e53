package dev.rowan.it.tls;

import static dev.rowan.it.tls.Draft.ca;
import static dev.rowan.it.tls.Draft.leaf;
import static dev.rowan.it.tls.Issued.pem;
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
record OwnFiles(Issued issued, String certificate, String key) {

  static List<Row<OwnFiles>> rows(Issued root) throws IOException {
    Issued upper = ca().by(root);
    Issued lower = ca().by(upper);
    String pkcs1 = pem("RSA PRIVATE KEY", inner(leaf().key(Draft.RSA).by(root)));
    var ec = ECPrivateKey.getInstance(inner(leaf().by(root)));
    var curve = SECObjectIdentifiers.secp256r1;
    String sec1 = pem("EC PRIVATE KEY", new ECPrivateKey(256, ec.getKey(), curve).getEncoded());
    String parameters = pem("EC PARAMETERS", curve.getEncoded());
    String attributes = "Bag Attributes\n    friendlyName: a\nKey Attributes: <No Attributes>\n";
    return List.of(
        new Row<>("PKCS#8", usual(leaf().by(root)), IN),
        new Row<>("PKCS#8, Ed25519", usual(leaf().key(Draft.keys("Ed25519", 255)).by(root)), IN),
        new Row<>("PKCS#1", keyed(leaf().key(Draft.RSA).by(root), pkcs1), IN),
        new Row<>(
            "PKCS#1 labelled as PKCS#8",
            keyed(leaf().key(Draft.RSA).by(root), pkcs1.replace("RSA PRI", "PRI")),
            IN),
        new Row<>(
            "PKCS#8 labelled as SEC1",
            one(root, it -> it.pem() + it.keyPem().replace("PRIVATE KEY", "EC PRIVATE KEY")),
            IN),
        new Row<>("SEC1", keyed(leaf().by(root), sec1), IN),
        new Row<>("SEC1 after EC PARAMETERS", keyed(leaf().by(root), parameters + sec1), IN),
        new Row<>("another certificate's key", keyed(leaf().by(root), pkcs1), OUT),
        new Row<>(
            "old key commented out",
            keyed(leaf().by(root), pkcs1.replaceAll("(?m)^", "# ") + sec1),
            IN),
        new Row<>("certificate, then key", one(root, it -> it.pem() + it.keyPem()), IN),
        new Row<>("CRLF", one(root, it -> (it.pem() + it.keyPem()).replace("\n", "\r\n")), IN),
        new Row<>("no final newline", one(root, it -> it.keyPem() + it.pem().strip()), IN),
        new Row<>(
            "bag attributes",
            one(root, it -> attributes + it.pem() + attributes + it.keyPem()),
            IN),
        new Row<>(
            "comments", one(root, it -> "# a - b\n" + it.keyPem() + it.pem() + "---\n0\n"), IN),
        new Row<>(
            "old certificate commented out",
            one(root, it -> root.pem().replaceAll("(?m)^", "# ") + it.pem() + it.keyPem()),
            IN),
        new Row<>(
            "with an unknown block",
            one(root, it -> pem("OTHER", new byte[9]) + it.pem() + it.keyPem()),
            IN),
        new Row<>("byte order mark", one(root, it -> "\ufeff" + it.pem() + it.keyPem()), OUT, IN),
        new Row<>(
            "CA before the certificate", one(root, it -> root.pem() + it.pem() + it.keyPem()), OUT),
        new Row<>("chain out of order", usual(leaf().by(lower).with(root, upper, lower)), IN),
        new Row<>("chain with duplicates", usual(leaf().by(lower).with(lower, lower, upper)), IN),
        new Row<>("chain with a stranger", usual(leaf().by(root).with(ca().selfSigned())), IN),
        new Row<>("expired", usual(leaf().expired().by(root)), IN),
        new Row<>(
            "only keyEncipherment", usual(leaf().usage(KeyUsage.keyEncipherment).by(root)), IN),
        new Row<>(
            "cert-manager: tls.crt and tls.key",
            keyed(Chains.ofCertManager().below(upper), pkcs1),
            IN),
        new Row<>(
            "cert-manager: self-signed", keyed(Chains.ofCertManager().selfSigned(), pkcs1), IN),
        new Row<>(
            "cert-manager: tls-combined.pem",
            combined(Chains.ofCertManager().below(upper), it -> pkcs1 + "\n" + it.pem()),
            IN));
  }

  private static byte[] inner(Issued issued) throws IOException {
    return PrivateKeyInfo.getInstance(issued.keys().getPrivate().getEncoded())
        .parsePrivateKey()
        .toASN1Primitive()
        .getEncoded();
  }

  private static OwnFiles usual(Issued issued) {
    return keyed(issued, issued.keyPem());
  }

  private static OwnFiles keyed(Issued issued, String key) {
    return new OwnFiles(issued, issued.pem(), key);
  }

  /**
   * Issues a new certificate, and uses the same contents for the certificate file and the key file.
   */
  private static OwnFiles one(Issued root, Function<Issued, String> text) {
    return combined(leaf().by(root), text);
  }

  private static OwnFiles combined(Issued issued, Function<Issued, String> text) {
    return new OwnFiles(issued, text.apply(issued), text.apply(issued));
  }
}
