package dev.rowan.harness;

import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;

/** Provides binaries from conda-forge. They are installed into the test cache on first use. */
public final class CondaPackages {
  private CondaPackages() {}

  /**
   * Returns the directory that contains the binaries. Aborts the calling test if micromamba can't
   * install them.
   *
   * @param name the name of the directory in the cache
   * @param arguments the packages with their versions, and any options for micromamba
   */
  public static Path bin(String name, String... arguments) {
    return bin(Directories.CACHE, name, arguments);
  }

  static Path bin(Path cache, String name, String... arguments) {
    Path directory =
        Directories.cached(
            cache,
            name,
            empty -> {
              List<String> command =
                  new ArrayList<>(
                      List.of(
                          "micromamba",
                          "create",
                          "-y",
                          "-c",
                          "conda-forge",
                          "-p",
                          empty.resolve("env").toString()));
              command.addAll(List.of(arguments));
              Exec installed = Exec.run(command.toArray(String[]::new));
              if (installed.failed()) {
                throw RequiredPrograms.missing(
                    "micromamba does not give " + name + ": " + installed.output());
              }
            });
    return directory.resolve("env/bin");
  }
}
