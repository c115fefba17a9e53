package dev.rowan.it.pages;

import static org.assertj.core.api.Assertions.assertThat;

import dev.rowan.harness.Ports;
import dev.rowan.harness.Suite;
import dev.rowan.it.Launcher;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Runs the commands and example files from docs/embedding.md, using a copy of the sources and a new
 * Maven repository.
 */
@Suite.Packages
final class EmbeddingPageIT {
  private static final Path ROOT = Path.of("..").toAbsolutePath().normalize();

  private static String pom(String parent, String dependencies) {
    return """
    <project xmlns="http://maven.apache.org/POM/4.0.0">
      <modelVersion>4.0.0</modelVersion>
      %s
      <groupId>example</groupId><artifactId>example</artifactId><version>1</version>
      <properties><maven.compiler.release>25</maven.compiler.release></properties>
      %s
    </project>
    """
        .formatted(parent, dependencies);
  }

  private static final String SPRING_BOOT =
      "<parent><groupId>org.springframework.boot</groupId><artifactId>spring-boot-starter-parent</artifactId><version>3.5.7</version></parent>";

  private static String hostTest(int peerPort) {
    return """
    import static org.junit.jupiter.api.Assertions.*;

    import java.util.*;

    class HostTest {
      List<Object> host() {
        return List.of(List.of(java.security.Security.getProviders()), new TreeMap<>(System.getProperties()),
            java.sql.DriverManager.drivers().toList(), Thread.currentThread().getContextClassLoader());
      }

      @org.junit.jupiter.api.Test
      void aQuorumWithTlsAndAHistoryChangesNothing(@org.junit.jupiter.api.io.TempDir java.nio.file.Path directory) {
        TimeZone.getDefault(); // sets a property
        List<Object> before = host();
        String peer = "https://127.0.0.1:%d";
        try (var _ = dev.rowan.embed.EmbeddedRowan.start("--data-dir=" + directory, "--history-retention=1h",
            "--listen-client-urls=https://127.0.0.1:0", "--auto-tls", "--peer-auto-tls", "--listen-peer-urls=" + peer,
            "--initial-cluster=default=" + peer, "--initial-advertise-peer-urls=" + peer)) {
          assertEquals(before, host());
          assertThrows(ClassNotFoundException.class, () -> Class.forName("org.sqlite.JDBC"));
        }
      }
    }
    """
        .formatted(peerPort);
  }

  @TempDir static Path directory;

  private static String block(String mark) throws IOException {
    Matcher block =
        Pattern.compile("(?ms)^```" + mark + "\n(.*?)^```$")
            .matcher(Files.readString(ROOT.resolve("docs/embedding.md")));
    assertThat(block.find()).isTrue();
    return block.group(1);
  }

  @BeforeAll
  static void install() throws Exception {
    Path copy = Files.createDirectory(directory.resolve("rowan"));
    var _ = Launcher.unbuilt(copy);
    var _ = run(copy, block("shell"));
  }

  @Test
  void embeddingExamplePassesWithoutAffectingOtherDependencies() throws Exception {
    Path project = project("plain", "", block("xml"));
    Files.writeString(project.resolve("src/test/java/HostTest.java"), hostTest(Ports.free()));
    String without = block("xml").replaceFirst("(?s)<dependency>.*?</dependency>", "");

    assertThat(run(project, ROOT + "/mvnw test")).contains("Tests run: 2, Failures: 0");
    assertThat(libraries(project))
        .filteredOn(line -> !line.contains("rowan-embedded"))
        .hasSizeGreaterThan(40)
        .containsExactlyInAnyOrderElementsOf(libraries(project("without", "", without)));
  }

  @Test
  void embeddingExamplePassesUnderSpringBoot() throws Exception {
    String xml =
        block("xml")
            .replaceFirst("(junit-jupiter</artifactId>)\\s*<version>.*", "$1")
            .replace(
                "</dependencies>",
                "<dependency><groupId>org.springframework.boot</groupId><artifactId>spring-boot-starter</artifactId></dependency></dependencies>");

    assertThat(run(project("spring", SPRING_BOOT, xml), ROOT + "/mvnw test"))
        .contains("Tests run: 1, Failures: 0", "loaded the store from the log");
  }

  private static Path project(String name, String parent, String dependencies) throws IOException {
    Path project = directory.resolve(name);
    Path tests = Files.createDirectories(project.resolve("src/test/java"));
    Files.writeString(tests.resolve("GreetingTest.java"), block("java"));
    Files.writeString(project.resolve("pom.xml"), pom(parent, dependencies));
    return project;
  }

  private static List<String> libraries(Path project) throws Exception {
    var _ = run(project, ROOT + "/mvnw dependency:3.8.1:list -DoutputFile=libraries");
    return Files.readAllLines(project.resolve("libraries"));
  }

  /**
   * Runs a shell command. Maven installs into the test's own repository, but also reads from the
   * user's local repository.
   */
  private static String run(Path place, String command) throws Exception {
    ProcessBuilder shell =
        new ProcessBuilder("sh", "-c", command).directory(place.toFile()).redirectErrorStream(true);
    shell
        .environment()
        .put(
            "MAVEN_ARGS",
            "-B -ntp -Dmaven.repo.local=%s/repository -Dmaven.repo.local.tail=%s/.m2/repository"
                .formatted(directory, System.getProperty("user.home")));
    Process process = shell.start();
    String output = new String(process.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
    assertThat(process.waitFor()).as(output).isZero();
    return output;
  }
}
