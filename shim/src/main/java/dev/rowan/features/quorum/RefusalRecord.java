package dev.rowan.features.quorum;

import dev.rowan.base.etcd.StartException;
import dev.rowan.support.DurableFiles;
import dev.rowan.support.FileErrors;
import dev.rowan.support.PrivateFiles;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * The file in which a member without data records that a running cluster has refused it. The file
 * proves that the cluster exists, so the member won't create a second one while that cluster is
 * unreachable. It contains the peer URL of the member that responded.
 */
public record RefusalRecord(Path file) {
  /** The name of the file, which is next to the store. */
  public static final String NAME = "refused-by-cluster";

  static RefusalRecord of(QuorumConfig config) {
    return new RefusalRecord(config.directory().toAbsolutePath().resolveSibling(NAME));
  }

  /** Returns the recorded peer URL, or null if no cluster has refused this member. */
  @Nullable String read() throws StartException {
    try {
      return Files.readString(file).strip();
    } catch (NoSuchFileException e) {
      return null;
    } catch (IOException e) {
      throw new StartException("cannot read " + file + ": " + FileErrors.reason(e), e);
    }
  }

  /**
   * Durably records that the cluster of the given member has refused this member, and returns the
   * exception to throw.
   */
  StartException write(QuorumConfig.Member by, StartException refusal) {
    Path directory = Objects.requireNonNull(file.getParent());
    try {
      Files.createDirectories(directory, PrivateFiles.DIRECTORY);
      DurableFiles.write(file, StandardCharsets.UTF_8.encode(by.peerUrls().getFirst() + "\n"));
      return refusal;
    } catch (IOException e) {
      return new StartException(
          refusal.getMessage() + ". Also, cannot write " + file + ": " + FileErrors.reason(e), e);
    }
  }

  void delete() throws IOException {
    Files.deleteIfExists(file);
  }
}
