package dev.rowan.packaging;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.rowan.harness.Suite;
import java.io.IOException;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Verifies Debian's real Release file, and altered copies of it. */
@Suite.Packages
class DebianReleaseTest {
  private static final String SUITE = DebianPackage.RELEASE + "-security";
  private static final String KEY = "debian-security.asc";

  private static String signed;

  @BeforeAll
  static void download(@TempDir Path cache) throws Exception {
    String url = "https://deb.debian.org/debian-security/dists/" + SUITE + "/InRelease";
    signed = new String(new Downloads(cache).content(URI.create(url)), StandardCharsets.UTF_8);
  }

  @Test
  void signedFileYieldsDigestOfIndex() throws IOException {
    assertThat(
            DebianRelease.verify(signed, SUITE, KEY, Instant.now())
                .sha256("main/binary-arm64/Packages.xz"))
        .hasSize(64);
  }

  @Test
  void alteredFileOrOtherKeyIsRejected() {
    String altered = signed.replace("binary-arm64", "binary-arm65");

    assertThatThrownBy(() -> DebianRelease.verify(altered, SUITE, KEY, Instant.now()))
        .hasMessageContaining("no valid signature");
    assertThatThrownBy(() -> DebianRelease.verify(signed, SUITE, "debian.asc", Instant.now()))
        .hasMessageContaining("no valid signature");
  }

  @Test
  void expiredFileOrOtherSuiteIsRejected() {
    assertThatThrownBy(
            () -> DebianRelease.verify(signed, SUITE, KEY, Instant.now().plus(Duration.ofDays(30))))
        .hasMessageContaining("expired");
    assertThatThrownBy(() -> DebianRelease.verify(signed, "other", KEY, Instant.now()))
        .hasMessageContaining("another suite");
  }
}
