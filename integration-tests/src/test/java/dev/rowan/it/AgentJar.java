package dev.rowan.it;

import dev.rowan.it.agent.Agent;
import java.io.IOException;
import java.io.OutputStream;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.jar.Attributes;
import java.util.jar.JarEntry;
import java.util.jar.JarOutputStream;
import java.util.jar.Manifest;
import java.util.stream.Stream;

/** Packages {@link dev.rowan.it.agent} as a jar that server JVMs can load. */
public final class AgentJar {
  private AgentJar() {}

  /**
   * Returns the JVM flags that load the agent. The flags also limit JIT compilation to speed up
   * startup, because a JVM with an agent can't use the AOT class cache.
   *
   * @param faultSettingsFile the file that contains the agent's {@link
   *     dev.rowan.it.agent.FaultSettings}
   */
  public static List<String> flags(Path faultSettingsFile) {
    return List.of("-javaagent:" + Once.JAR + "=" + faultSettingsFile, "-XX:TieredStopAtLevel=1");
  }

  /** Builds the jar once per JVM. */
  private static final class Once {
    static final Path JAR = make();

    private static Path make() {
      Manifest manifest = new Manifest();
      manifest.getMainAttributes().put(Attributes.Name.MANIFEST_VERSION, "1.0");
      manifest.getMainAttributes().putValue("Premain-Class", Agent.class.getName());
      Path jar = Server.newDirectory("agent").resolve("agent.jar");
      try (OutputStream file = Files.newOutputStream(jar);
          JarOutputStream entries = new JarOutputStream(file, manifest)) {
        for (Path compiled : compiled()) {
          entries.putNextEntry(
              new JarEntry(
                  Agent.class.getPackageName().replace('.', '/') + "/" + compiled.getFileName()));
          Files.copy(compiled, entries);
        }
      } catch (IOException e) {
        throw new UncheckedIOException(e);
      }
      return jar;
    }

    private static List<Path> compiled() throws IOException {
      Path directory = Path.of(Agent.class.getResource("Agent.class").getPath()).getParent();
      try (Stream<Path> files = Files.list(directory)) {
        return files.filter(file -> !file.endsWith("package-info.class")).toList();
      }
    }
  }
}
