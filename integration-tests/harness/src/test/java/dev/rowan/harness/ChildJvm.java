package dev.rowan.harness;

import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;

/** Builds the command that runs a class from the tests' class path in a separate JVM. */
public final class ChildJvm {
  private ChildJvm() {}

  /**
   * @param options JVM options, which override the defaults and may include another class path
   */
  public static String[] command(List<String> options, Class<?> main, String... arguments) {
    List<String> command =
        new ArrayList<>(
            List.of(
                Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                "-XX:+UseSerialGC",
                "-XX:TieredStopAtLevel=1",
                "--enable-native-access=ALL-UNNAMED",
                "-cp",
                System.getProperty("java.class.path")));
    command.addAll(options);
    command.add(main.getName());
    command.addAll(List.of(arguments));
    return command.toArray(String[]::new);
  }
}
