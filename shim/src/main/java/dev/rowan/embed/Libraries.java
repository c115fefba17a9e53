package dev.rowan.embed;

import java.io.IOException;
import java.io.InputStream;
import java.net.URL;
import java.net.URLClassLoader;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * Loads the server with its libraries. The jar rowan-embedded has them as jars in a directory of its
 * own. They get a class loader that shares only the JDK and SLF4J with the program. Renaming their
 * packages would not do: SQLite's native library knows its classes by name. Any thread.
 */
final class Libraries {
  private static final String FOLDER = "/META-INF/rowan/";

  private static @Nullable ClassLoader loader;

  private Libraries() {}

  /** All servers of a JVM share the loader. With rowan-shim, it is the program's. */
  static synchronized ClassLoader loader() throws IOException {
    if (loader == null) {
      try (InputStream list = Libraries.class.getResourceAsStream(FOLDER + "libraries.txt")) {
        loader =
            list == null
                ? Libraries.class.getClassLoader()
                : new URLClassLoader(
                    "rowan",
                    unpack(new String(list.readAllBytes(), StandardCharsets.UTF_8)),
                    new Shared());
      }
    }
    return loader;
  }

  /** Java reads no jar within a jar. */
  private static URL[] unpack(String list) throws IOException {
    Path folder = Files.createTempDirectory("rowan-libraries");
    folder.toFile().deleteOnExit();
    List<URL> jars = new ArrayList<>();
    for (String name : list.strip().split(",", -1)) {
      Path jar = folder.resolve(name.substring(name.indexOf('/') + 1));
      jar.toFile().deleteOnExit();
      try (InputStream content = Libraries.class.getResourceAsStream(FOLDER + name)) {
        Files.copy(Objects.requireNonNull(content, name), jar);
      }
      jars.add(jar.toUri().toURL());
    }
    return jars.toArray(URL[]::new);
  }

  /** The JDK, and the program's SLF4J if it has version 2. Otherwise Rowan logs nothing. */
  private static final class Shared extends ClassLoader {
    private final ClassLoader program = Libraries.class.getClassLoader();
    private final boolean logs =
        program.getResource("org/slf4j/spi/LoggingEventBuilder.class") != null;

    Shared() {
      super(getPlatformClassLoader());
    }

    @Override
    protected Class<?> findClass(String name) throws ClassNotFoundException {
      return logs && name.startsWith("org.slf4j.")
          ? program.loadClass(name)
          : super.findClass(name);
    }
  }
}
