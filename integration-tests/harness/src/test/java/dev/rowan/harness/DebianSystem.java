package dev.rowan.harness;

import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;

/** Creates Debian root directories with debootstrap, in the test cache. Requires root. */
public final class DebianSystem {
  private static final String RELEASE = "trixie";
  private static final String MIRROR = "http://deb.debian.org/debian";

  private DebianSystem() {}

  /** Returns a minimal system that can boot with systemd. Tests must not modify it. */
  public static Path withSystemd() {
    return Directories.cached(
            Directories.CACHE,
            RELEASE + "-systemd",
            empty ->
                debootstrap(
                    empty.resolve("root"),
                    "--include=systemd,dbus,sudo,man-db,bash-completion,openssl"))
        .resolve("root");
  }

  /**
   * Returns a directory with the files of OpenJDK 25 for arm64 and of its libraries, for qemu's -L
   * option.
   */
  public static Path withArm64Java() {
    return Directories.cached(
            Directories.CACHE,
            RELEASE + "-arm64-java",
            empty -> {
              // The packages are only unpacked, because their scripts can't run on this
              // architecture.
              debootstrap(
                  empty.resolve("download"),
                  "--arch=arm64",
                  "--download-only",
                  "--include=openjdk-25-jre-headless");
              String unpack =
                  """
                  set -e
                  for package in download/var/cache/apt/archives/*.deb; do dpkg-deb -x "$package" root; done
                  rm -r download
                  ln -sfn usr/lib root/lib
                  find root/usr/lib/jvm -lname '/*' | while read -r link; do ln -sfnr "root$(readlink "$link")" "$link"; done
                  """;
              var _ = Exec.output(new ProcessBuilder("sh", "-c", unpack).directory(empty.toFile()));
            })
        .resolve("root");
  }

  private static void debootstrap(Path root, String... options) {
    List<String> command = new ArrayList<>(List.of("env", "debootstrap", "--variant=minbase"));
    command.addAll(List.of(options));
    command.addAll(List.of(RELEASE, root.toString(), MIRROR));
    Exec created = Exec.run(command.toArray(String[]::new));
    if (created.failed()) {
      throw RequiredPrograms.missing("debootstrap failed: " + created.output());
    }
  }
}
