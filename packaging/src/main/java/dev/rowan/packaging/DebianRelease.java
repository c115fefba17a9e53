package dev.rowan.packaging;

import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.time.Instant;
import java.time.ZonedDateTime;
import java.time.format.DateTimeFormatter;
import java.util.Objects;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import org.bouncycastle.openpgp.PGPException;
import org.bouncycastle.openpgp.api.OpenPGPApi;
import org.bouncycastle.openpgp.api.OpenPGPSignature;
import org.bouncycastle.openpgp.api.bc.BcOpenPGPApi;

/**
 * The verified Release file of a Debian suite. It lists the digests of the package indexes, which
 * list the digests of the packages, so its signature covers every download.
 *
 * <p>The public keys are resources of this package. They are Debian's automatic signing keys for
 * the release, from the package debian-archive-keyring.
 */
record DebianRelease(String text) {
  private static final Pattern CLEARTEXT =
      Pattern.compile(
          "(?s)-----BEGIN PGP SIGNED MESSAGE-----\n.*?\n\n(.*?)\n(-----BEGIN PGP SIGNATURE-----.*)");

  /**
   * Downloads and verifies a Release file.
   *
   * @param suite the suite's directory, with a trailing slash
   * @param key the name of the resource with the archive's key
   */
  static DebianRelease download(URI suite, String codename, String key, Downloads downloads)
      throws IOException, InterruptedException {
    return verify(
        new String(downloads.content(suite.resolve("InRelease")), StandardCharsets.UTF_8),
        codename,
        key,
        Instant.now());
  }

  /**
   * @param signed a Release file with OpenPGP's cleartext signature
   */
  static DebianRelease verify(String signed, String codename, String key, Instant now)
      throws IOException {
    Matcher parts = CLEARTEXT.matcher(signed);
    if (!parts.matches() || !isSigned(parts.group(1), parts.group(2), key)) {
      throw new IOException(
          "the Release file of " + codename + " has no valid signature by " + key);
    }
    DebianRelease release = new DebianRelease(parts.group(1));
    // Check the suite and the expiry date, because a Debian mirror could otherwise serve a
    // correctly signed file that lacks security updates.
    if (!release.field("Codename").equals(Optional.of(codename))) {
      throw new IOException("the Release file of " + codename + " belongs to another suite");
    }
    Optional<Instant> end =
        release
            .field("Valid-Until")
            .map(time ->
                ZonedDateTime.parse(
                        time.replace("UTC", "GMT"), DateTimeFormatter.RFC_1123_DATE_TIME)
                    .toInstant());
    if (end.isPresent() && end.get().isBefore(now)) {
      throw new IOException("the Release file of " + codename + " expired at " + end.get());
    }
    return release;
  }

  private static boolean isSigned(String text, String signatures, String key) throws IOException {
    // A cleartext signature covers the lines without trailing spaces, separated by CR LF.
    byte[] content =
        text.lines()
            .map(String::stripTrailing)
            .collect(Collectors.joining("\r\n"))
            .getBytes(StandardCharsets.UTF_8);
    OpenPGPApi pgp = new BcOpenPGPApi();
    try (InputStream trusted =
        Objects.requireNonNull(DebianRelease.class.getResourceAsStream(key))) {
      var processor =
          pgp.verifyDetachedSignature()
              .addVerificationCertificate(pgp.readKeyOrCertificate().parseCertificate(trusted))
              .addSignatures(
                  new ByteArrayInputStream(signatures.getBytes(StandardCharsets.US_ASCII)));
      for (OpenPGPSignature.OpenPGPDocumentSignature signature :
          processor.process(new ByteArrayInputStream(content))) {
        if (signature.isValid()) {
          return true;
        }
      }
      return false;
    } catch (PGPException e) {
      throw new IOException("cannot verify a Release file with " + key + ": " + e.getMessage(), e);
    }
  }

  private Optional<String> field(String name) {
    return find("(?m)^" + name + ": (.*)$");
  }

  /** Returns the SHA-256 of an index, such as main/binary-amd64/Packages.xz. */
  String sha256(String index) throws IOException {
    return find("(?m)^ ([0-9a-f]{64}) +[0-9]+ " + Pattern.quote(index) + "$")
        .orElseThrow(() -> new IOException("the Release file doesn't list " + index));
  }

  private Optional<String> find(String pattern) {
    return Pattern.compile(pattern)
        .matcher(text)
        .results()
        .map(match -> match.group(1))
        .findFirst();
  }
}
