package dev.rowan.packaging;

import java.io.File;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * The image's C library and dynamic loader. They always come from Debian, regardless of the system
 * that builds the image.
 *
 * @param version the version of the Debian package
 * @param files the unpacked libraries, which are all in one directory
 * @param ctypeFile the LC_CTYPE file of the C.UTF-8 locale, which allows non-ASCII characters in
 *     file names
 */
record SystemLibraries(Architecture machine, String version, List<Path> files, Path ctypeFile) {
  /** Matches the libraries that binaries link against, or need for looking up hosts and users. */
  private static final String NAMES =
      "(?:ld-linux-.*|lib(?:c|m|dl|pthread|rt|resolv|util|nss_dns|nss_files))\\.so\\.[0-9]+";

  /** The path of the file that defines the character set of the C.UTF-8 locale. */
  private static final String CTYPE_PATH = "usr/lib/locale/C.utf8/LC_CTYPE";

  /**
   * The message that the loader prints if a library, or the required version of a library, is
   * missing.
   */
  private static final String NOT_FOUND = "not found";

  /** Downloads the libraries for the given architecture. */
  static SystemLibraries of(Architecture machine, Downloads downloads, Path work)
      throws IOException, InterruptedException {
    DebianPackage library = DebianPackage.of("libc6", machine, downloads);
    String directory = "usr/lib/" + machine.triplet + "/";
    List<Path> files =
        library.unpack(path -> path.matches(directory + NAMES), work.resolve("libc6"));
    List<Path> ctypeFiles =
        DebianPackage.of("libc-bin", machine, downloads)
            .unpack(CTYPE_PATH::equals, work.resolve("libc-bin"));
    if (ctypeFiles.size() != 1) {
      throw new IOException("libc-bin has no " + CTYPE_PATH);
    }
    SystemLibraries libraries =
        new SystemLibraries(machine, library.version(), files, ctypeFiles.getFirst());
    if (files.stream().noneMatch(libraries::isLoader)) {
      throw new IOException("libc6 " + library.version() + " has no " + machine.loaderName());
    }
    return libraries;
  }

  /**
   * Checks that a distribution's executables and native libraries can be loaded with these
   * libraries.
   *
   * @throws IOException if a library is missing or too old
   */
  void check(Path distribution) throws IOException, InterruptedException {
    Path loader = files.stream().filter(this::isLoader).findFirst().orElseThrow();
    Path runtime = distribution.resolve("runtime/lib");
    String path =
        Stream.of(loader.getParent(), runtime, runtime.resolve("server"))
            .map(String::valueOf)
            .collect(Collectors.joining(File.pathSeparator));
    Files.setPosixFilePermissions(loader, PosixFilePermissions.fromString("rwxr-xr-x"));
    for (Path binary : binaries(distribution)) {
      String loaded =
          Command.runWithErrors(
              distribution,
              List.of(loader.toString(), "--library-path", path, "--list", binary.toString()));
      if (loaded.contains(NOT_FOUND)) {
        throw new IOException(binary + " cannot be loaded with libc6 " + version + "\n" + loaded);
      }
    }
  }

  /** Returns whether a file is the dynamic loader. */
  private boolean isLoader(Path file) {
    return file.endsWith(machine.loaderName());
  }

  private static List<Path> binaries(Path directory) throws IOException {
    try (Stream<Path> all = Files.walk(directory)) {
      return all.filter(Files::isRegularFile)
          .filter(file ->
              file.toString().endsWith(".so") || file.equals(directory.resolve("runtime/bin/java")))
          .toList();
    }
  }

  /**
   * Returns the Debian packages that the files come from. Both are built from one source, and so
   * have the same version.
   */
  List<Sbom.Component> components() {
    return Stream.of("libc6", "libc-bin")
        .map(name ->
            new Sbom.Component(
                "library",
                name,
                version,
                "LGPL-2.1-or-later",
                "pkg:deb/debian/%s@%s?arch=%s&distro=%s&upstream=glibc"
                    .formatted(
                        name, version.replace("+", "%2B"), machine.name, DebianPackage.RELEASE)))
        .toList();
  }

  /**
   * Returns the archive entries that put the libraries at the paths where binaries search for them.
   */
  List<Entry> entries() {
    List<Entry> entries = new ArrayList<>();
    for (Path file : files) {
      String path =
          isLoader(file) ? machine.loader : "lib/" + machine.triplet + "/" + file.getFileName();
      entries.add(new Entry.File(path, Entry.EXECUTABLE_MODE, file));
    }
    entries.add(new Entry.File(CTYPE_PATH, Entry.FILE_MODE, ctypeFile));
    for (String directory : List.of("usr/lib", "usr/lib/locale", "usr/lib/locale/C.utf8")) {
      entries.add(Entry.Directory.of(directory));
    }
    String first = machine.loader.substring(0, machine.loader.indexOf('/'));
    Stream.of("lib", "lib/" + machine.triplet, first)
        .distinct()
        .forEach(path -> entries.add(Entry.Directory.of(path)));
    return entries;
  }
}
