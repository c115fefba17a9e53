package dev.rowan.packaging;

import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStream;
import java.io.InputStreamReader;
import java.math.BigInteger;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Predicate;
import org.apache.commons.compress.archivers.ar.ArArchiveEntry;
import org.apache.commons.compress.archivers.ar.ArArchiveInputStream;
import org.apache.commons.compress.archivers.tar.TarArchiveEntry;
import org.apache.commons.compress.archivers.tar.TarArchiveInputStream;
import org.apache.commons.compress.compressors.xz.XZCompressorInputStream;

/**
 * The current version of a package in a stable Debian release. It is verified against Debian's
 * signature; see {@link DebianRelease}.
 *
 * @param file the downloaded package
 */
record DebianPackage(String version, Path file) {
  /** The codename of the Debian release. */
  static final String RELEASE = "trixie";

  private static final String ARCHIVE = "https://deb.debian.org/debian/";
  private static final String SECURITY = "https://deb.debian.org/debian-security/";

  /** Matches the boundary between a digit and a non-digit. */
  private static final String BETWEEN_NUMBERS = "(?<=[0-9])(?=[^0-9])|(?<=[^0-9])(?=[0-9])";

  private static final String DATA = "data.tar";

  /**
   * Downloads a package for the given architecture. If there is a newer security update, that
   * version is downloaded instead.
   */
  static DebianPackage of(String name, Architecture machine, Downloads downloads)
      throws IOException, InterruptedException {
    Candidate released = candidate(name, machine, ARCHIVE, RELEASE, "debian.asc", downloads);
    Candidate updated =
        candidate(name, machine, SECURITY, RELEASE + "-security", "debian-security.asc", downloads);
    Candidate newest = updated.isNewerThan(released) ? updated : released;
    if (newest.fields.isEmpty()) {
      throw new IOException("Debian " + RELEASE + " has no package " + name);
    }
    URI packageUri = URI.create(newest.archive + newest.fields.get("Filename"));
    String sha256 = String.valueOf(newest.fields.get("SHA256"));
    return new DebianPackage(newest.version(), downloads.file(packageUri, sha256));
  }

  /**
   * A package's entry in an archive's package index. The fields are empty if the archive doesn't
   * have the package.
   */
  private record Candidate(String archive, Map<String, String> fields) {
    String version() {
      return fields.getOrDefault("Version", "");
    }

    boolean isNewerThan(Candidate other) {
      return compareVersions(version(), other.version()) > 0;
    }
  }

  private static Candidate candidate(
      String name,
      Architecture machine,
      String archive,
      String suite,
      String key,
      Downloads downloads)
      throws IOException, InterruptedException {
    URI directory = URI.create(archive + "dists/" + suite + "/");
    String index = "main/binary-" + machine.name + "/Packages.xz";
    String sha256 = DebianRelease.download(directory, suite, key, downloads).sha256(index);
    try (InputStream plain =
        new XZCompressorInputStream(
            Files.newInputStream(downloads.file(directory.resolve(index), sha256)))) {
      return new Candidate(archive, fields(name, plain));
    }
  }

  /**
   * Compares two package versions. Numeric parts are compared numerically, and the rest as text.
   */
  static int compareVersions(String one, String other) {
    String[] ones = one.split(BETWEEN_NUMBERS, -1);
    String[] others = other.split(BETWEEN_NUMBERS, -1);
    for (int i = 0; i < Math.min(ones.length, others.length); i++) {
      boolean numbers = ones[i].matches("[0-9]+") && others[i].matches("[0-9]+");
      int compared =
          numbers
              ? new BigInteger(ones[i]).compareTo(new BigInteger(others[i]))
              : sortable(ones[i]).compareTo(sortable(others[i]));
      if (compared != 0) {
        return compared;
      }
    }
    String[] longer = ones.length > others.length ? ones : others;
    int shared = Math.min(ones.length, others.length);
    boolean before = longer.length > shared && longer[shared].startsWith("~");
    int more = Integer.compare(ones.length, others.length);
    return before ? -more : more;
  }

  /**
   * Returns a sort key in which a tilde sorts before everything, even the end of the string, so
   * that 1.0~rc1 comes before 1.0.
   */
  private static String sortable(String text) {
    return text.replace('~', '\0') + '\1';
  }

  /**
   * Reads a package's single-line fields from a package index. Returns an empty map if the package
   * isn't listed.
   */
  static Map<String, String> fields(String name, InputStream list) throws IOException {
    BufferedReader lines = new BufferedReader(new InputStreamReader(list, StandardCharsets.UTF_8));
    Map<String, String> fields = new HashMap<>();
    for (String line = lines.readLine(); line != null; line = lines.readLine()) {
      int colon = line.indexOf(": ");
      if (line.isEmpty()) {
        if (name.equals(fields.get("Package"))) {
          return fields;
        }
        fields.clear();
      } else if (colon > 0 && !line.startsWith(" ")) {
        fields.put(line.substring(0, colon), line.substring(colon + 2));
      }
    }
    return name.equals(fields.get("Package")) ? fields : Map.of();
  }

  /**
   * Unpacks the selected files into a directory and returns their paths. Links are skipped.
   *
   * @param wanted selects files by their paths, which have no leading dot or slash
   */
  List<Path> unpack(Predicate<String> wanted, Path directory) throws IOException {
    try (ArArchiveInputStream archive = new ArArchiveInputStream(Files.newInputStream(file))) {
      for (ArArchiveEntry part = archive.getNextEntry();
          part != null;
          part = archive.getNextEntry()) {
        if (part.getName().startsWith(DATA)) {
          var plain = new XZCompressorInputStream(archive);
          return unpack(new TarArchiveInputStream(plain), wanted, directory);
        }
      }
    }
    throw new IOException(file + " has no " + DATA);
  }

  private static List<Path> unpack(
      TarArchiveInputStream tar, Predicate<String> wanted, Path directory) throws IOException {
    List<Path> files = new ArrayList<>();
    for (TarArchiveEntry entry = tar.getNextEntry(); entry != null; entry = tar.getNextEntry()) {
      String path = entry.getName().replaceFirst("^\\./", "");
      boolean linked = entry.isSymbolicLink() || entry.isLink();
      if (entry.isFile() && !linked && wanted.test(path)) {
        Path target = directory.resolve(path).normalize();
        if (!target.startsWith(directory)) {
          throw new IOException(
              "a file in the package would be unpacked outside the target directory: " + path);
        }
        Files.createDirectories(target.getParent());
        Files.write(target, tar.readAllBytes());
        files.add(target);
      }
    }
    return files;
  }
}
