package dev.rowan.it.conformance;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Optional;

/**
 * The recorded responses of etcd, stored in one file per case. Every other server must return the
 * same responses. The tests that run against a real etcd server verify the files. After changing a
 * case or etcd's version, run those tests with {@code -Drowan.transcripts.renew=true} to update the
 * files.
 */
public final class Recording {
  private static final Path DIRECTORY = Path.of("src", "test", "resources", "transcripts");

  private static final Path MISMATCH_DIRECTORY = Path.of("target", "transcripts");
  private static final boolean RENEW = Boolean.getBoolean("rowan.transcripts.renew");

  private Recording() {}

  /**
   * Returns how a server's responses to a case differ from etcd's, or empty if they match. On a
   * mismatch, also writes the full responses to a file, because transcripts truncate long
   * responses.
   */
  public static Optional<String> difference(String name, Transcript answers) {
    try {
      Transcript expected = Transcript.parse(Files.readString(file(name)));
      Optional<String> difference = expected.difference("this server", answers.shortened());
      if (difference.isPresent()) {
        Files.createDirectories(MISMATCH_DIRECTORY);
        Files.writeString(MISMATCH_DIRECTORY.resolve(file(name).getFileName()), answers.toString());
      }
      return difference;
    } catch (IOException e) {
      throw new UncheckedIOException(
          "the case has no transcript; run the etcd tests with -Drowan.transcripts.renew=true", e);
    }
  }

  /**
   * Like {@link #difference}, but for the responses of a real etcd server. With {@code
   * -Drowan.transcripts.renew=true}, the recorded responses are updated first.
   */
  public static Optional<String> differenceOfEtcd(String name, Transcript answers) {
    if (answers.failed()) {
      return Optional.of(answers.tail());
    }
    if (RENEW) {
      try {
        Files.createDirectories(DIRECTORY);
        Files.writeString(file(name), answers.shortened().toString());
      } catch (IOException e) {
        throw new UncheckedIOException(e);
      }
    }
    return difference(name, answers);
  }

  private static Path file(String name) {
    return DIRECTORY.resolve(name.replaceAll("[^A-Za-z0-9-]+", " ").strip() + ".txt");
  }
}
