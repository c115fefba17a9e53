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
 * A value that is built from TLS files and rebuilt when one of them changes. If the new files can't
 * be used, the previous value remains in use. May be called from any thread that can block on file
 * I/O.
 */
public final class ReloadingValue<T> {
  private static final Logger LOG = LoggerFactory.getLogger(ReloadingValue.class);

  private final List<Path> files;
  private final Reader<T> reader;
  private List<Stamp> stamps;
  private T value;

  /** Creates the value from the files. */
  public interface Reader<T> {
    T read() throws IOException, GeneralSecurityException;
  }

  /**
   * Loads the files of a TLS configuration, after generating a self-signed certificate if the
   * configuration asks for one.
   *
   * @param others additional files that the reader uses
   * @throws StartException if a file cannot be used; the message names the file and the reason
   */
  static <T> ReloadingValue<T> open(TlsConfig config, List<Path> others, Reader<T> reader)
      throws StartException {
    if (config.selfSigned() != null) {
      SelfSignedCertificate.createIfMissing(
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
      return new ReloadingValue<>(files, reader);
    } catch (IOException | GeneralSecurityException e) {
      throw new StartException(String.valueOf(e.getMessage()), e);
    }
  }

  public ReloadingValue(List<Path> files, Reader<T> reader)
      throws IOException, GeneralSecurityException {
    this.files = List.copyOf(files);
    this.reader = reader;
    stamps = stamps();
    value = reader.read();
  }

  /** Returns the current value, after reloading it if any of the files has changed. */
  public synchronized T current() {
    List<Stamp> now = stamps();
    if (!now.equals(stamps)) {
      // Record the new file versions before reading the files, so that unusable files aren't
      // retried until they change again.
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

  /**
   * Identifies one version of a file. {@code modified} and {@code key} are null if the file is
   * missing.
   */
  private record Stamp(@Nullable FileTime modified, long bytes, @Nullable Object key) {}

  private List<Stamp> stamps() {
    return files.stream().map(ReloadingValue::stamp).toList();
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
