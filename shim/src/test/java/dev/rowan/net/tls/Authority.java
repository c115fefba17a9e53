package dev.rowan.net.tls;

import io.netty.pkitesting.CertificateBuilder;
import io.netty.pkitesting.X509Bundle;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.math.BigInteger;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.security.KeyStore;
import java.time.Instant;
import java.util.Base64;
import java.util.Date;
import java.util.List;
import javax.net.ssl.SSLContext;
import javax.net.ssl.TrustManagerFactory;
import org.bouncycastle.asn1.pkcs.PrivateKeyInfo;
import org.bouncycastle.asn1.sec.ECPrivateKey;
import org.bouncycastle.asn1.x509.GeneralName;
import org.bouncycastle.asn1.x509.GeneralNames;
import org.bouncycastle.cert.X509v2CRLBuilder;
import org.bouncycastle.cert.jcajce.JcaX509v2CRLBuilder;
import org.bouncycastle.operator.jcajce.JcaContentSignerBuilder;
import org.jspecify.annotations.Nullable;

/** A certificate authority that issues and revokes certificates for tests. */
public final class Authority {
  private static final CertificateBuilder TEMPLATE = new CertificateBuilder().ecp256();

  private final X509Bundle root;

  public Authority() {
    root =
        built(() ->
            TEMPLATE
                .copy()
                .subject("CN=root")
                .setIsCertificateAuthority(true)
                .setKeyUsage(
                    true,
                    CertificateBuilder.KeyUsage.keyCertSign,
                    CertificateBuilder.KeyUsage.cRLSign)
                .buildSelfSigned());
  }

  private interface Build<T> {
    T run() throws Exception;
  }

  private static <T> T built(Build<T> build) {
    try {
      return build.run();
    } catch (Exception e) {
      throw new IllegalStateException(e);
    }
  }

  /**
   * Issues a certificate for a server on localhost. The certificate is also valid for client
   * authentication, because etcd presents its server certificate when connecting to itself.
   */
  public X509Bundle server() {
    return serverAt("127.0.0.1");
  }

  /** Issues a server certificate for the given IP address. */
  public X509Bundle serverAt(String ip) {
    return built(() ->
        TEMPLATE
            .copy()
            .subject("CN=server")
            .addSanDnsName("localhost")
            .addSanIpAddress(ip)
            .addExtendedKeyUsageServerAuth()
            .addExtendedKeyUsageClientAuth()
            .buildIssuedBy(root));
  }

  /**
   * Issues a certificate for a server on 127.0.0.1 with any name, even one that no URI may have.
   */
  public X509Bundle serverNamed(String name) {
    GeneralName[] names = {
      new GeneralName(GeneralName.dNSName, name),
      new GeneralName(GeneralName.iPAddress, "127.0.0.1")
    };
    return built(() ->
        TEMPLATE
            .copy()
            .subject("CN=server")
            .addExtensionOctetString("2.5.29.17", false, new GeneralNames(names).getEncoded())
            .addExtendedKeyUsageServerAuth()
            .buildIssuedBy(root));
  }

  /** Issues a certificate for a server on 127.0.0.1 that expires at the given time. */
  public X509Bundle serverUntil(Instant end) {
    return built(() ->
        TEMPLATE
            .copy()
            .subject("CN=server")
            .addSanIpAddress("127.0.0.1")
            .addExtendedKeyUsageServerAuth()
            .notAfter(end)
            .buildIssuedBy(root));
  }

  /** Issues a client certificate with the given common name and alternative names. */
  public X509Bundle client(String name, String... dns) {
    return built(() -> {
      CertificateBuilder builder =
          TEMPLATE.copy().subject("CN=" + name).addExtendedKeyUsageClientAuth();
      for (String each : dns) {
        builder.addSanDnsName(each);
      }
      return builder.buildIssuedBy(root);
    });
  }

  /** Issues a client certificate without a common name. */
  public X509Bundle clientWithoutCommonName() {
    return built(() ->
        TEMPLATE.copy().subject("O=Rowan").addExtendedKeyUsageClientAuth().buildIssuedBy(root));
  }

  /** Issues a client certificate that expires at the given time. */
  public X509Bundle clientUntil(String name, Instant end) {
    return built(() ->
        TEMPLATE
            .copy()
            .subject("CN=" + name)
            .addExtendedKeyUsageClientAuth()
            .notAfter(end)
            .buildIssuedBy(root));
  }

  public X509Bundle root() {
    return root;
  }

  /**
   * Returns a TLS context for a client that trusts this CA.
   *
   * @param client the client's certificate; null for none
   */
  public SSLContext clientContext(@Nullable X509Bundle client) throws Exception {
    KeyStore store = KeyStore.getInstance(KeyStore.getDefaultType());
    store.load(null, null);
    store.setCertificateEntry("root", root().getCertificate());
    TrustManagerFactory factory = TrustManagerFactory.getInstance("PKIX");
    factory.init(store);
    SSLContext context = SSLContext.getInstance("TLS");
    context.init(
        client == null ? null : client.toKeyManagerFactory().getKeyManagers(),
        factory.getTrustManagers(),
        null);
    return context;
  }

  /** Revokes certificates. Returns the revocation list in DER. */
  public byte[] revocationList(X509Bundle... revoked) {
    return built(() -> {
      X509v2CRLBuilder list =
          new JcaX509v2CRLBuilder(root.getCertificate(), Date.from(Instant.now()));
      for (X509Bundle each : revoked) {
        BigInteger serial = each.getCertificate().getSerialNumber();
        list.addCRLEntry(serial, Date.from(Instant.now()), 0);
      }
      list.setNextUpdate(Date.from(Instant.now().plusSeconds(3600)));
      return list.build(
              new JcaContentSignerBuilder("SHA256withECDSA").build(root.getKeyPair().getPrivate()))
          .getEncoded();
    });
  }

  /** Writes a certificate and its key as NAME.pem and NAME.key. */
  public static List<Path> write(Path directory, String name, X509Bundle bundle) {
    return List.of(
        replace(directory.resolve(name + ".pem"), bundle.getCertificatePathPEM()),
        replace(directory.resolve(name + ".key"), bundle.getPrivateKeyPEM()));
  }

  /**
   * Writes a P-256 key to NAME.key in the SEC 1 format that Go, cfssl and older versions of openssl
   * use.
   */
  public static Path writeSec1(Path directory, String name, X509Bundle bundle) {
    return built(() -> {
      PrivateKeyInfo key =
          PrivateKeyInfo.getInstance(bundle.getKeyPair().getPrivate().getEncoded());
      ECPrivateKey inner = ECPrivateKey.getInstance(key.parsePrivateKey());
      var whole =
          new ECPrivateKey(256, inner.getKey(), key.getPrivateKeyAlgorithm().getParameters());
      String base64 = Base64.getMimeEncoder().encodeToString(whole.getEncoded());
      return replace(
          directory.resolve(name + ".key"),
          "-----BEGIN EC PRIVATE KEY-----\n" + base64 + "\n-----END EC PRIVATE KEY-----\n");
    });
  }

  /** Replaces a file atomically, as tools that rotate certificates do. */
  private static Path replace(Path file, String text) {
    try {
      Path next = Files.writeString(file.resolveSibling(file.getFileName() + ".next"), text);
      return Files.move(next, file, StandardCopyOption.ATOMIC_MOVE);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  /** Writes the root certificate to ca.pem. */
  public Path writeRoot(Path directory) {
    try {
      return Files.writeString(directory.resolve("ca.pem"), root.getCertificatePEM());
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }
}
