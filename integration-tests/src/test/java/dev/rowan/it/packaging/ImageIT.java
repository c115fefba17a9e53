package dev.rowan.it.packaging;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.gson.JsonElement;
import com.google.gson.JsonObject;
import com.google.gson.JsonParser;
import dev.rowan.harness.Ports;
import dev.rowan.harness.ServerProcess;
import dev.rowan.harness.Suite;
import dev.rowan.it.Server;
import dev.rowan.it.TlsDatabase;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.function.Function;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Tests the container image's configuration and executables. The executables run in a root
 * directory that contains only the unpacked layers.
 */
@Suite.Packages
final class ImageIT {
  /**
   * Whether this process can mount file systems. Even root may lack the required capabilities
   * inside a container.
   */
  private static final boolean MAY_MOUNT = mayMount();

  private static Path directory = Path.of("");
  private static Path root = Path.of("");
  private static JsonObject config = new JsonObject();

  @BeforeAll
  static void unpack() throws IOException {
    directory = Server.newDirectory("image");
    UnpackedImage image = UnpackedImage.of(Packages.image(), directory);
    config = image.config();
    root = image.root();
    for (String mounted : List.of("proc", "dev")) {
      Files.createDirectories(root.resolve(mounted));
    }
    // The image's user must be able to enter the root directory, regardless of this machine's
    // umask.
    Files.setPosixFilePermissions(root, PosixFilePermissions.fromString("rwxr-xr-x"));
  }

  private static boolean mayMount() {
    Path mountPoint = Server.newDirectory("mount");
    List<String> mount =
        List.of(
            "unshare",
            "--mount",
            "sh",
            "-c",
            "mount --rbind /proc \"$0\" && command -v chroot && [ \"$(id -u)\" = 0 ]",
            mountPoint.toString());
    try {
      return !Packages.run(mount).isEmpty();
    } catch (IOException e) {
      return false;
    }
  }

  /** Deletes the unpacked image, which takes up hundreds of megabytes. The logs are kept. */
  @AfterAll
  static void delete() throws IOException {
    Packages.delete(root);
  }

  /**
   * Wraps a command so that it runs as it would in a container: with the image's files and user,
   * and with /proc and /dev mounted.
   */
  private static List<String> inContainer(String... command) throws IOException {
    return inContainerWith("", "", command);
  }

  /**
   * Like {@link #inContainer}, but with a volume and environment variables.
   *
   * @param volume the directory at which the volume is mounted, or empty for no volume
   * @param variables variable assignments, written as they would be in front of a shell command
   */
  private static List<String> inContainerWith(String volume, String variables, String... command)
      throws IOException {
    if (!MAY_MOUNT) {
      throw new IllegalStateException("running the image needs root, with the right to mount");
    }
    List<String> all =
        new ArrayList<>(
            List.of(
                "unshare",
                "--mount",
                "sh",
                "-c",
                "mount --rbind /proc \"$0/proc\" && mount --rbind /dev \"$0/dev\""
                    + " && mount --rbind \"$0/VOLUME\" \"$0/VOLUME\"".replace("VOLUME", volume)
                    + " && exec env -i PATH=/bin ROWAN_JAVA_OPTS=-XX:AOTMode=on "
                    + variables
                    + " \"$(command -v unshare)\" --root=\"$0\" --wd=/var/lib/rowan"
                    + " --setgid=65532 --setuid=65532 \"$@\"",
                root.toString()));
    all.addAll(List.of(command));
    return all;
  }

  /** Creates a directory that the image's user can write to, like a volume. */
  private static Path volume(String name) throws IOException {
    Path volume = Files.createDirectories(root.resolve(name));
    Files.setPosixFilePermissions(volume, PosixFilePermissions.fromString("rwxrwxrwx"));
    return volume;
  }

  @Test
  void imageIsBuiltForHostArchitectureAndRunsAsNonRoot() {
    JsonObject run = config.getAsJsonObject("config");

    assertThat(config.get("architecture").getAsString()).isEqualTo(Packages.architecture());
    assertThat(config.get("os").getAsString()).isEqualTo("linux");
    assertThat(run.get("User").getAsString()).isEqualTo("65532:65532");
    assertThat(run.getAsJsonArray("Entrypoint")).hasToString("[\"/bin/rowan\"]");
    assertThat(run.getAsJsonObject("ExposedPorts").keySet())
        .containsExactlyInAnyOrder("2379/tcp", "2380/tcp");
  }

  @Test
  void imageHasNoSetuidOrWorldWritableFiles() throws IOException {
    String found =
        Packages.run(
            List.of(
                "find",
                root.toString(),
                "-xdev",
                "(",
                "-perm",
                "/6000",
                "-o",
                "-type",
                "f",
                "-perm",
                "-0002",
                ")"));

    assertThat(found).isEmpty();
    assertThat(root.resolve("etc/passwd")).content().contains("rowan:x:65532:65532:");
    assertThat(root.resolve("licenses/README")).content().contains("GNU C Library");
  }

  @Test
  void sbomIncludesComponentsAndTheirLicenses() throws IOException {
    assertThat(components("opt/rowan/sbom.json"))
        .contains("grpc-netty", "sqlite-jdbc", "mariadb-java-client", "openjdk");
    List<String> server = components("opt/rowan/sbom.json");
    assertThat(components("licenses/sbom.json"))
        .containsAll(server)
        .filteredOn(name -> !server.contains(name))
        .contains(
            "libc6", "libc-bin", "std", "mvdan.cc/sh/v3", "golang.org/x/sys", "go.etcd.io/bbolt")
        .allSatisfy(name ->
            assertThat(
                    name.startsWith("libc")
                        || Files.exists(root.resolve("licenses").resolve(name.replace('/', '_'))))
                .as(name)
                .isTrue());
  }

  private static List<String> components(String list) throws IOException {
    List<String> names = new ArrayList<>();
    for (JsonElement component :
        JsonParser.parseString(Files.readString(root.resolve(list)))
            .getAsJsonObject()
            .getAsJsonArray("components")) {
      JsonObject named = component.getAsJsonObject();
      assertThat(named.get("licenses")).as("%s", named.get("name")).isNotNull();
      names.add(named.get("name").getAsString());
    }
    return names;
  }

  @Test
  void serverRunsFromUnpackedImageLayers() throws IOException {
    int port = Ports.free();
    // The data directory has a non-ASCII name, which the C locale can't represent.
    String variables = "LANG=C ETCD_DATA_DIR=\"$(printf 'data/\\346\\225\\260')\"";
    try (ServerProcess server =
        ServerProcess.start(
            inContainerWith(
                "", variables, "/bin/rowan", "--listen-client-urls=http://127.0.0.1:" + port),
            directory.resolve("log"))) {
      server.awaitReady();

      assertThat(Packages.etcdctl(directory, "127.0.0.1:" + port, "put", "greeting", "hello"))
          .isEqualTo("OK\n");
      assertThat(Packages.etcdctl(directory, "127.0.0.1:" + port, "get", "greeting"))
          .isEqualTo("greeting\nhello\n");
      assertThat(root.resolve("var/lib/rowan/data")).isNotEmptyDirectory();
      assertThat(server.terminate()).isZero();
    }
  }

  /** Compose files written for etcd's image use these tools in their health checks. */
  @Test
  void imageContainsEtcdctlAndEtcdutl() throws IOException {
    assertThat(Packages.run(inContainer("etcdctl", "version"))).startsWith("etcdctl version: 3.7.");
    assertThat(Packages.run(inContainer("/bin/rowan", "etcdctl", "version")))
        .startsWith("etcdctl version: 3.7.");
    assertThat(Packages.run(inContainer("/usr/local/bin/etcdutl", "version")))
        .startsWith("etcdutl version: 3.7.");
  }

  /**
   * The image's entrypoint also recognizes kine's flags, because a Compose file may pass only flags
   * and no command.
   */
  @ParameterizedTest
  @ValueSource(strings = {"/bin/kine", "/bin/rowan"})
  void imageWorksAsDropInReplacementForKine(String program) throws IOException {
    Path uds = volume("uds");
    try (ServerProcess server =
        ServerProcess.start(
            inContainer(
                program,
                "--listen-address=unix:///uds/kine.sock",
                "--endpoint=sqlite:///uds/state.db",
                "--metrics-bind-address=0"),
            directory.resolve("kine.log"))) {
      server.awaitReady();

      // The socket is addressed by a relative path, because its absolute path may be too long.
      assertThat(Packages.etcdctl(uds, "unix://kine.sock", "put", "greeting", "hello"))
          .isEqualTo("OK\n");
      assertThat(Packages.etcdctl(uds, "unix://kine.sock", "get", "greeting"))
          .isEqualTo("greeting\nhello\n");
      assertThat(server.terminate()).isZero();
    }
  }

  /**
   * Both /bin/kine and /bin/rowan store their data in the same volume as kine's image does.
   * /bin/rowan needs no arguments for that.
   */
  @Test
  void dataIsStoredInKinesDefaultVolume() throws IOException {
    Path db = root.resolve("db");
    String variables = "KINE_LISTEN_ADDRESS=unix:///db/kine.sock KINE_METRICS_BIND_ADDRESS=0";
    for (String program : List.of("/bin/rowan", "/bin/kine")) {
      try (ServerProcess server =
          ServerProcess.start(
              inContainerWith("db", variables, program), directory.resolve("volume.log"))) {
        server.awaitReady();

        assertThat(Packages.etcdctl(db, "unix://kine.sock", "put", program, "")).isEqualTo("OK\n");
        assertThat(Packages.etcdctl(db, "unix://kine.sock", "get", "/bin/rowan", "--keys-only"))
            .startsWith("/bin/rowan\n");
        assertThat(server.terminate()).isZero();
      }
    }
    assertThat(db.resolve("state.db")).exists();
  }

  /** The two paths are the default data directories of etcd's image and of Bitnami's image. */
  @ParameterizedTest
  @ValueSource(strings = {"var/lib/etcd/default.etcd", "bitnami/etcd/data"})
  void startupFailsIfVolumeContainsEtcdData(String name) throws IOException {
    Path data = root.resolve(name);
    Files.createFile(Files.createDirectories(data.resolve("member/snap")).resolve("db"));

    assertThat(rejection(data))
        .contains("/" + name + " belongs to user 0: start Rowan as that user");
    Files.setPosixFilePermissions(data, PosixFilePermissions.fromString("rwxrwxrwx"));
    assertThat(rejection(data))
        .contains(
            "/" + name + " has the data of an etcd. To import it, run: rowan import --from /");
  }

  private static String rejection(Path data) throws IOException {
    String volume = root.relativize(data.getParent()).toString();
    String port = "ETCD_LISTEN_CLIENT_URLS=http://127.0.0.1:" + Ports.free();
    try (ServerProcess server =
        ServerProcess.start(
            inContainerWith(volume, port, "/usr/local/bin/etcd"),
            Server.newDirectory("in").resolve("log"))) {
      assertThatThrownBy(server::awaitReady).isNotNull();
      assertThat(server.awaitExit()).as(server.log()).isEqualTo(1);
      return server.log();
    }
  }

  /**
   * Starts the image with the same arguments that Kamaji passes to kine, except for the file names.
   */
  @ParameterizedTest
  @EnumSource
  void imageReplacesKineOnDatabaseWithTls(TlsDatabase.Product product) throws IOException {
    String name = product.name().toLowerCase(Locale.ROOT);
    Path certs = volume(name);
    try (TlsDatabase database = TlsDatabase.start(product, certs)) {
      Files.setPosixFilePermissions(database.key(), PosixFilePermissions.fromString("rw-r--r--"));
      Function<Path, String> inside = file -> "/" + root.relativize(file);
      try (ServerProcess server =
          ServerProcess.start(
              inContainer(
                  "/bin/kine",
                  "--listen-address=unix:///" + name + "/kine.sock",
                  "--endpoint=" + database.endpoint(),
                  "--ca-file=" + inside.apply(database.root()),
                  "--cert-file=" + inside.apply(database.certificate()),
                  "--key-file=" + inside.apply(database.key()),
                  "--metrics-bind-address=0"),
              directory.resolve(name + ".log"))) {
        server.awaitReady();

        assertThat(Packages.etcdctl(certs, "unix://kine.sock", "put", "greeting", "hello"))
            .isEqualTo("OK\n");
        assertThat(server.terminate()).isZero();
      }
    }
  }

  @Test
  void initContainerCanCopySecretsUsingBundledShell() throws IOException {
    Path secret = volume("kine");
    Files.writeString(Files.createDirectory(secret.resolve("..data")).resolve("server.key"), "key");
    Files.createSymbolicLink(secret.resolve("server.key"), Path.of("..data/server.key"));
    Path copy = volume("certs").resolve("server.key");

    Packages.run(inContainer("sh", "-c", "cp /kine/*.* /certs && chmod -R 600 /certs/*.*"));

    assertThat(copy).hasContent("key").isRegularFile();
    assertThat(Files.getPosixFilePermissions(copy, LinkOption.NOFOLLOW_LINKS))
        .isEqualTo(PosixFilePermissions.fromString("rw-------"));
  }

  @Test
  void etcdCommandIsAliasForRowan() throws IOException {
    assertThat(Packages.run(inContainer("etcd", "--version")))
        .isEqualTo(Packages.run(inContainer("/bin/rowan", "--version")));
  }
}
