package dev.rowan.net.tls;

import dev.rowan.base.etcd.StartException;
import dev.rowan.pem.Der;
import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.attribute.PosixFilePermission;
import java.nio.file.attribute.PosixFilePermissions;
import java.security.GeneralSecurityException;
import java.security.Key;
import java.security.KeyStore;
import java.security.cert.CertificateException;
import java.security.cert.CertificateFactory;
import java.security.cert.X509Certificate;
import java.util.ArrayList;
import java.util.Base64;
import java.util.HexFormat;
import java.util.List;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.TimeUnit;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Generates a self-signed certificate and its key as two PEM files. Java has no API for this, so
 * the class runs keytool, which ships with every JDK.
 */
public final class SelfSignedCertificate {
  private static final Logger LOG = LoggerFactory.getLogger(SelfSignedCertificate.class);

  private static final String ALIAS = "rowan";
  private static final String SUBJECT = "O=rowan";
  private static final String PASSWORD_VARIABLE = "ROWAN_KEYTOOL_PASSWORD";
  private static final int DAYS_OF_YEAR = 365;
  private static final int KEYTOOL_SECONDS_MAX = 60;
  private static final Set<PosixFilePermission> FOLDER_MODE =
      PosixFilePermissions.fromString("rwx------");

  /** A key type, with the keytool options that select it. */
  public enum KeyType {
    P256("-keyalg EC -groupname secp256r1"),
    RSA2048("-keyalg RSA -keysize 2048");

    private final String options;

    KeyType(String options) {
      this.options = options;
    }
  }

  private SelfSignedCertificate() {}

  /**
   * Creates the files unless both exist.
   *
   * @throws StartException if the files can't be created; the message names the directory and the
   *     cause
   */
  public static void make(TlsConfig.SelfSigned asked, KeyType type, Path certFile, Path keyFile)
      throws StartException {
    if (Files.exists(certFile) && Files.exists(keyFile)) {
      return;
    }
    String password = UUID.randomUUID().toString();
    Path store = certFile.resolveSibling("new-" + password + ".p12");
    try {
      checkReplaceable(certFile, keyFile);
      // This may also create the data directory, which must be readable only by its owner.
      Files.createDirectories(
          certFile.toAbsolutePath().getParent(), PosixFilePermissions.asFileAttribute(FOLDER_MODE));
      List<String> command = new ArrayList<>(command(asked, store));
      command.addAll(List.of(type.options.split(" ", -1)));
      run(command, password);
      try (InputStream in = Files.newInputStream(store)) {
        KeyStore made = KeyStore.getInstance("PKCS12");
        made.load(in, password.toCharArray());
        Key key = made.getKey(ALIAS, password.toCharArray());
        // Write the certificate first, because the next startup can recognize and replace a
        // certificate that has no key.
        write(certFile, "CERTIFICATE", made.getCertificate(ALIAS).getEncoded());
        write(keyFile, "PRIVATE KEY", key.getEncoded());
      } finally {
        Files.deleteIfExists(store);
      }
    } catch (IOException | GeneralSecurityException e) {
      throw new StartException(
          "cannot generate a certificate for --auto-tls in "
              + certFile.getParent()
              + ": "
              + e.getMessage(),
          e);
    }
    LOG.atWarn()
        .addKeyValue("certificate", certFile)
        .addKeyValue("years", asked.years())
        .log("generated a self-signed certificate");
  }

  /**
   * Throws if only one of the two files exists, unless it is a certificate that this class
   * generated.
   */
  private static void checkReplaceable(Path certFile, Path keyFile) throws IOException {
    for (Path file : List.of(certFile, keyFile)) {
      if (Files.exists(file, LinkOption.NOFOLLOW_LINKS) && !isOwnCertificate(file)) {
        throw new IOException(
            file
                + " exists without its matching certificate or key file, and was left "
                + "unchanged. Add the missing file, or move this one elsewhere");
      }
    }
  }

  private static boolean isOwnCertificate(Path file) throws IOException {
    if (!Files.isRegularFile(file, LinkOption.NOFOLLOW_LINKS)) {
      return false;
    }
    try (InputStream in = Files.newInputStream(file)) {
      return CertificateFactory.getInstance("X.509").generateCertificate(in)
              instanceof X509Certificate certificate
          && certificate.getIssuerX500Principal().getName().equals(SUBJECT);
    } catch (CertificateException e) {
      return false;
    }
  }

  private static List<String> command(TlsConfig.SelfSigned asked, Path store) {
    // The names are passed in DER because keytool rejects names with an underscore or a trailing
    // dot.
    byte[] names =
        Der.element(Der.SEQUENCE, asked.hosts().stream().map(CertificateNames::encode).toList());
    return List.of(
        Path.of(System.getProperty("java.home"), "bin", "keytool").toString(),
        "-J-Xmx64m",
        "-J-XX:+UseSerialGC",
        "-genkeypair",
        "-alias",
        ALIAS,
        "-validity",
        String.valueOf((long) asked.years() * DAYS_OF_YEAR),
        "-dname",
        SUBJECT,
        "-ext",
        "BasicConstraints:critical=ca:true",
        "-ext",
        "KeyUsage:critical=digitalSignature,keyCertSign",
        "-ext",
        "ExtendedKeyUsage=serverAuth,clientAuth",
        "-ext",
        "2.5.29.17=" + HexFormat.of().formatHex(names),
        "-storetype",
        "PKCS12",
        "-keystore",
        store.toString(),
        "-storepass:env",
        PASSWORD_VARIABLE);
  }

  private static void run(List<String> command, String password) throws IOException {
    var builder = new ProcessBuilder(command).redirectErrorStream(true);
    builder.environment().put(PASSWORD_VARIABLE, password);
    Process process = builder.start();
    process.getOutputStream().close();
    try {
      String output = new String(process.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
      if (!process.waitFor(KEYTOOL_SECONDS_MAX, TimeUnit.SECONDS)) {
        throw new IOException("keytool did not exit in time");
      }
      if (process.exitValue() != 0) {
        throw new IOException("keytool: " + output.lines().findFirst().orElse("failed"));
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new IOException("interrupted", e);
    } finally {
      process.destroyForcibly();
    }
  }

  /** Atomically writes a PEM file that only its owner can read. */
  private static void write(Path file, String kind, byte[] der) throws IOException {
    Path part = file.resolveSibling("new-" + UUID.randomUUID() + ".pem");
    Files.createFile(
        part, PosixFilePermissions.asFileAttribute(PosixFilePermissions.fromString("rw-------")));
    String base64 = Base64.getMimeEncoder(64, new byte[] {'\n'}).encodeToString(der);
    Files.writeString(
        part, "-----BEGIN " + kind + "-----\n" + base64 + "\n-----END " + kind + "-----\n");
    Files.move(part, file, StandardCopyOption.ATOMIC_MOVE, StandardCopyOption.REPLACE_EXISTING);
  }
}
