package dev.rowan.net.tls;

import dev.rowan.base.etcd.StartException;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.BasicFileAttributes;
import java.nio.file.attribute.FileTime;
import java.security.GeneralSecurityException;
import java.util.List;
import java.util.Objects;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A value made from TLS files, which are read again when one of them has changed. If the new files
 * can't be used, the old value stays. For any thread that may read files.
 */
final class FromFiles<T> {
  private static final Logger LOG = LoggerFactory.getLogger(FromFiles.class);

  private final List<Path> files;
  private final Reader<T> reader;
  private List<Stamp> stamps;
  private T value;

  /** Creates the value from the files. */
  interface Reader<T> {
    T read() throws IOException, GeneralSecurityException;
  }

  /**
   * Reads the files of a configuration, after creating a self-signed certificate if it wants one.
   *
   * @param others further files that the reader reads
   * @throws StartException naming the file that cannot be used, and why
   */
  static <T> FromFiles<T> open(TlsConfig config, List<Path> others, Reader<T> reader)
      throws StartException {
    if (config.selfSigned() != null) {
      SelfSignedCertificate.make(
          config.selfSigned(),
          SelfSignedCertificate.KeyType.P256,
          config.certFile(),
          config.keyFile());
    }
    Path authorities = config.clients().trustedCaFile();
    Path revoked = config.clients().crlFile();
    List<Path> files =
        Stream.concat(
                Stream.of(config.certFile(), config.keyFile(), authorities, revoked),
                others.stream())
            .filter(Objects::nonNull)
            .distinct()
            .toList();
    try {
      return new FromFiles<>(files, reader);
    } catch (IOException | GeneralSecurityException e) {
      throw new StartException(String.valueOf(e.getMessage()), e);
    }
  }

  private FromFiles(List<Path> files, Reader<T> reader)
      throws IOException, GeneralSecurityException {
    this.files = List.copyOf(files);
    this.reader = reader;
    stamps = stamps();
    value = reader.read();
  }

  /** The value for the current files. Each call checks whether one has changed. */
  synchronized T current() {
    List<Stamp> now = stamps();
    if (!now.equals(stamps)) {
      // Set first: files that can't be used are tried again only after another change.
      stamps = now;
      try {
        value = reader.read();
        LOG.atInfo().addKeyValue("files", files).log("the TLS files changed and are used from now");
      } catch (IOException | GeneralSecurityException | RuntimeException e) {
        LOG.atError()
            .addKeyValue("files", files)
            .addKeyValue("error", String.valueOf(e.getMessage()))
            .log("the TLS files changed and cannot be used; those before stay in use");
      }
    }
    return value;
  }

  /** Identifies one version of a file. Both objects are null if the file is missing. */
  private record Stamp(@Nullable FileTime modified, long bytes, @Nullable Object key) {}

  private List<Stamp> stamps() {
    return files.stream().map(FromFiles::stamp).toList();
  }

  private static Stamp stamp(Path file) {
    try {
      var attributes = Files.readAttributes(file, BasicFileAttributes.class);
      return new Stamp(attributes.lastModifiedTime(), attributes.size(), attributes.fileKey());
    } catch (IOException e) {
      return new Stamp(null, 0, null);
    }
  }
}
