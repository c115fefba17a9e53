package dev.rowan.it.tls;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.math.BigInteger;
import java.security.GeneralSecurityException;
import java.security.KeyPair;
import java.security.KeyPairGenerator;
import java.time.Duration;
import java.time.Instant;
import java.util.Date;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.Stream;
import org.bouncycastle.asn1.ASN1Encodable;
import org.bouncycastle.asn1.ASN1EncodableVector;
import org.bouncycastle.asn1.ASN1Integer;
import org.bouncycastle.asn1.ASN1ObjectIdentifier;
import org.bouncycastle.asn1.DERBitString;
import org.bouncycastle.asn1.DERSequence;
import org.bouncycastle.asn1.DERTaggedObject;
import org.bouncycastle.asn1.x500.X500Name;
import org.bouncycastle.asn1.x509.BasicConstraints;
import org.bouncycastle.asn1.x509.Certificate;
import org.bouncycastle.asn1.x509.ExtendedKeyUsage;
import org.bouncycastle.asn1.x509.Extension;
import org.bouncycastle.asn1.x509.GeneralName;
import org.bouncycastle.asn1.x509.GeneralNames;
import org.bouncycastle.asn1.x509.GeneralSubtree;
import org.bouncycastle.asn1.x509.KeyPurposeId;
import org.bouncycastle.asn1.x509.KeyUsage;
import org.bouncycastle.asn1.x509.NameConstraints;
import org.bouncycastle.asn1.x509.SubjectPublicKeyInfo;
import org.bouncycastle.asn1.x509.Time;
import org.bouncycastle.jce.provider.BouncyCastleProvider;
import org.bouncycastle.operator.ContentSigner;
import org.bouncycastle.operator.OperatorCreationException;
import org.bouncycastle.operator.jcajce.JcaContentSignerBuilder;
import org.jspecify.annotations.Nullable;

/**
 * A certificate that hasn't been signed yet. Unlike the builders in certificate libraries, this
 * class can produce certificates that break any rule.
 */
final class CertificateDraft {
  private static final AtomicLong SERIALS = new AtomicLong();
  private static final KeyPair EC = keys("EC", 256);
  static final KeyPair RSA = keys("RSA", 2048);

  private final Map<ASN1ObjectIdentifier, Extension> extensions = new LinkedHashMap<>();
  private long serial = SERIALS.incrementAndGet();
  private X500Name subject = new X500Name("CN=holder-" + serial);
  private KeyPair keys = EC;
  private int fromDay = -1;
  private int untilDay = 9;
  private @Nullable String signature;

  /** Returns a certificate for 127.0.0.1 that has no key usage extensions. */
  static CertificateDraft leaf() {
    return new CertificateDraft().names("IP:127.0.0.1");
  }

  /** Returns a CA with a unique name and a new key. */
  static CertificateDraft ca() {
    return new CertificateDraft()
        .key(keys("EC", 256))
        .extension(Extension.basicConstraints, true, new BasicConstraints(true));
  }

  /** Returns a CA with the same name and key as the given one. */
  static CertificateDraft caWithSameIdentity(IssuedCertificate other) {
    return ca().key(other.keys()).subject(other.certificate().getSubject().toString());
  }

  static KeyPair keys(String algorithm, int bits) {
    try {
      KeyPairGenerator generator = KeyPairGenerator.getInstance(algorithm);
      generator.initialize(bits);
      return generator.generateKeyPair();
    } catch (GeneralSecurityException e) {
      throw new IllegalStateException(e);
    }
  }

  CertificateDraft key(KeyPair pair) {
    keys = pair;
    return this;
  }

  CertificateDraft subject(String name) {
    subject = name.isEmpty() ? X500Name.getInstance(new DERSequence()) : new X500Name(name);
    return this;
  }

  CertificateDraft negativeSerial() {
    serial = -serial;
    return this;
  }

  CertificateDraft expired() {
    fromDay = -9;
    untilDay = -1;
    return this;
  }

  CertificateDraft future() {
    fromDay = 1;
    return this;
  }

  CertificateDraft signature(String algorithm) {
    signature = algorithm;
    return this;
  }

  CertificateDraft extension(ASN1ObjectIdentifier id, boolean critical, ASN1Encodable value) {
    try {
      extensions.put(id, new Extension(id, critical, value.toASN1Primitive().getEncoded()));
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
    return this;
  }

  /** Removes an extension. A certificate that has no extensions at all is issued as version 1. */
  CertificateDraft without(ASN1ObjectIdentifier id) {
    extensions.remove(id);
    return this;
  }

  CertificateDraft pathLength(int max) {
    return extension(Extension.basicConstraints, true, new BasicConstraints(max));
  }

  CertificateDraft usage(int bits) {
    return extension(Extension.keyUsage, true, new KeyUsage(bits));
  }

  CertificateDraft purposes(KeyPurposeId... purposes) {
    return extension(Extension.extendedKeyUsage, false, new ExtendedKeyUsage(purposes));
  }

  /** Sets the subject alternative names, given in OpenSSL's notation. */
  CertificateDraft names(String... names) {
    return extension(Extension.subjectAlternativeName, false, generalNames(names));
  }

  /** Sets the subject alternative names to 127.0.0.1 plus the given names. */
  CertificateDraft additionalNames(String... names) {
    return names(Stream.concat(Stream.of("IP:127.0.0.1"), Stream.of(names)).toArray(String[]::new));
  }

  CertificateDraft criticalNames(String... names) {
    return extension(Extension.subjectAlternativeName, true, generalNames(names));
  }

  CertificateDraft permitting(boolean critical, String... names) {
    return extension(Extension.nameConstraints, critical, new NameConstraints(trees(names), null));
  }

  CertificateDraft excluding(String... names) {
    return extension(Extension.nameConstraints, true, new NameConstraints(null, trees(names)));
  }

  private static GeneralSubtree[] trees(String... names) {
    return Stream.of(generalNames(names).getNames())
        .map(GeneralSubtree::new)
        .toArray(GeneralSubtree[]::new);
  }

  private static GeneralNames generalNames(String... names) {
    Map<String, Integer> tags = Map.of("email", 1, "DNS", 2, "dirName", 4, "URI", 6, "IP", 7);
    return new GeneralNames(
        Stream.of(names)
            .map(name -> name.split(":", 2))
            .map(parts -> new GeneralName(tags.getOrDefault(parts[0], -1), parts[1]))
            .toArray(GeneralName[]::new));
  }

  IssuedCertificate selfSigned() {
    return signed(subject, keys);
  }

  IssuedCertificate signedBy(IssuedCertificate issuer) {
    return signed(issuer.certificate().getSubject(), issuer.keys());
  }

  /**
   * Issues the certificate. Its chain is the issuer's certificate, followed by the issuer's own
   * chain.
   */
  IssuedCertificate chainedTo(IssuedCertificate issuer) {
    return signedBy(issuer).with(issuer);
  }

  private IssuedCertificate signed(X500Name issuer, KeyPair issuerKeys) {
    String usual =
        switch (issuerKeys.getPrivate().getAlgorithm()) {
          case "EC" -> "SHA256withECDSA";
          case "RSA" -> "SHA256withRSA";
          default -> "Ed25519";
        };
    try {
      var builder = new JcaContentSignerBuilder(signature == null ? usual : signature);
      if (signature != null && signature.endsWith("MGF1")) {
        // Use Bouncy Castle for RSA-PSS, because the JDK knows that algorithm by a different name.
        builder.setProvider(new BouncyCastleProvider());
      }
      ContentSigner signer = builder.build(issuerKeys.getPrivate());
      var fields = new ASN1EncodableVector();
      if (!extensions.isEmpty()) {
        fields.add(new DERTaggedObject(0, new ASN1Integer(2)));
      }
      fields.add(new ASN1Integer(BigInteger.valueOf(serial)));
      fields.add(signer.getAlgorithmIdentifier());
      fields.add(issuer);
      fields.add(sequence(day(fromDay), day(untilDay)));
      fields.add(subject);
      fields.add(SubjectPublicKeyInfo.getInstance(keys.getPublic().getEncoded()));
      if (!extensions.isEmpty()) {
        fields.add(new DERTaggedObject(3, sequence(extensions.values().toArray(Extension[]::new))));
      }
      var signed = new DERSequence(fields);
      signer.getOutputStream().write(signed.getEncoded());
      var bits = new DERBitString(signer.getSignature());
      return new IssuedCertificate(
          Certificate.getInstance(sequence(signed, signer.getAlgorithmIdentifier(), bits)),
          keys,
          List.of());
    } catch (IOException | OperatorCreationException e) {
      throw new IllegalStateException(e);
    }
  }

  private static DERSequence sequence(ASN1Encodable... elements) {
    return new DERSequence(elements);
  }

  private static Time day(int fromToday) {
    return new Time(Date.from(Instant.now().plus(Duration.ofDays(fromToday))));
  }
}
