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
 * Loads the server and its dependencies. The rowan-embedded jar contains them as nested jars in a
 * dedicated directory. They are loaded by a class loader that shares only the JDK and SLF4J with
 * the application. Shading their packages wouldn't work, because SQLite's native library looks up
 * its classes by name. Thread-safe.
 */
final class Libraries {
  private static final String DIRECTORY = "/META-INF/rowan/";

  private static @Nullable ClassLoader loader;

  private Libraries() {}

  /**
   * Returns the class loader that all servers in the JVM share. With the rowan-shim jar, this is
   * the application's own class loader.
   */
  static synchronized ClassLoader loader() throws IOException {
    if (loader == null) {
      try (InputStream list = Libraries.class.getResourceAsStream(DIRECTORY + "libraries.txt")) {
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

  /**
   * Extracts the nested jars to a temporary directory, because Java can't load a jar from inside
   * another jar.
   */
  private static URL[] unpack(String list) throws IOException {
    Path directory = Files.createTempDirectory("rowan-libraries");
    directory.toFile().deleteOnExit();
    List<URL> jars = new ArrayList<>();
    for (String name : list.strip().split(",", -1)) {
      Path jar = directory.resolve(name.substring(name.indexOf('/') + 1));
      jar.toFile().deleteOnExit();
      try (InputStream content = Libraries.class.getResourceAsStream(DIRECTORY + name)) {
        Files.copy(Objects.requireNonNull(content, name), jar);
      }
      jars.add(jar.toUri().toURL());
    }
    return jars.toArray(URL[]::new);
  }

  /**
   * A parent class loader that exposes only the JDK and the application's SLF4J 2. If the
   * application doesn't have SLF4J 2, Rowan logs nothing.
   */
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
