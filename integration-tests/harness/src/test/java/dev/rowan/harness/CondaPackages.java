package dev.rowan.harness;

import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;

/** Programs from conda-forge. They are installed once, into the cache of the tests. */
public final class CondaPackages {
  private CondaPackages() {}

  /**
   * Returns the directory of the programs. Ends the calling test if micromamba doesn't install them.
   *
   * @param name of the cached directory
   * @param arguments packages with their versions, and options of micromamba
   */
  public static Path bin(String name, String... arguments) {
    Path folder =
        Folders.cached(
            Folders.CACHE,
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
                throw Required.missing(
                    "micromamba does not give " + name + ": " + installed.output());
              }
            });
    return folder.resolve("env/bin");
  }
}
