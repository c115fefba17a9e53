package dev.rowan.it.packaging;

import static org.assertj.core.api.Assertions.assertThat;

import dev.rowan.harness.CondaPackages;
import dev.rowan.harness.Exec;
import dev.rowan.harness.Suite;
import dev.rowan.it.Helm;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Checks the GitHub workflows and the scripts that they call, as far as that is possible without
 * GitHub.
 */
@Suite.Packages
final class WorkflowsIT {
  private static Exec inRepository(String script) {
    ProcessBuilder shell =
        new ProcessBuilder("bash", "-ec", script).directory(Path.of("..").toFile());
    String programs =
        CondaPackages.bin("linters", "actionlint", "shellcheck") + ":" + Helm.program().getParent();
    shell.environment().merge("PATH", programs, (path, first) -> first + ":" + path);
    return Exec.run(shell, "");
  }

  @Test
  void workflowsAndScriptsPassTheLinters() {
    Exec linted =
        inRepository(
            "actionlint .github/workflows/*.yml; shellcheck .ci/release .ci/scan .ci/setup packaging/src/main/deb/p*");

    assertThat(linted.status()).as(linted.output()).isZero();
  }

  @Test
  void releaseRefusesTagOfAnotherVersion() {
    Exec refused = inRepository(".ci/release build v9.9.9");

    assertThat(refused.output()).contains("pom.xml");
    assertThat(refused.status()).isOne();
  }

  @Test
  void releaseContainsPackagesSbomsChartAndChecksums(@TempDir Path release) {
    String version = Packages.debian().getFileName().toString().split("_", -1)[1];

    Exec collected =
        inRepository(
            "export RELEASE_DIR=%s; .ci/release collect v%s; .ci/release finish v%s; cd $RELEASE_DIR; sha256sum -c SHA256SUMS"
                .formatted(release, version, version));

    assertThat(collected.status()).as(collected.output()).isZero();
    assertThat(collected.output())
        .contains(
            ".tar.gz: OK",
            ".deb: OK",
            "-image.tar: OK",
            "-image.cdx.json: OK",
            "rowan-" + version + ".tgz: OK");
  }
}
