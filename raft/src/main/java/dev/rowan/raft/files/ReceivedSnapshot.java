package dev.rowan.raft.files;

import dev.rowan.raft.LogPosition;
import dev.rowan.support.DurableFiles;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.util.Comparator;
import java.util.Locale;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.apache.ratis.proto.RaftProtos.LogEntryProto;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A complete and verified snapshot from the leader, stored in a file until the state machine has
 * installed it. The file must survive a crash, because Ratis deletes the older log entries as soon
 * as the file exists. After a crash, the snapshot is installed at startup.
 */
public record ReceivedSnapshot(Path file, LogPosition position) {
  private static final Logger LOG = LoggerFactory.getLogger(ReceivedSnapshot.class);
  private static final Pattern NAME = Pattern.compile("received-(\\d{1,18})-(\\d{1,18})");

  private static final String MEMBERS = ".members";

  /**
   * Renames a received file so that it is found at the next startup.
   *
   * @param received a file that has already been synced to disk
   * @param members the membership at the snapshot's position
   */
  static ReceivedSnapshot persist(Path received, LogPosition position, LogEntryProto members)
      throws IOException {
    String name = String.format(Locale.ROOT, "received-%s-%s", position.term(), position.index());
    Path kept = received.resolveSibling(name);
    DurableFiles.write(
        received.resolveSibling(name + MEMBERS), members.toByteString().asReadOnlyByteBuffer());
    Files.move(received, kept, StandardCopyOption.ATOMIC_MOVE, StandardCopyOption.REPLACE_EXISTING);
    ReceivedSnapshot state = new ReceivedSnapshot(kept, position);
    boolean durable = false;
    try {
      DurableFiles.syncDirectory(received.resolveSibling("."));
      durable = true;
      return state;
    } finally {
      if (!durable) {
        state.delete();
      }
    }
  }

  /** Returns the membership at the snapshot's position, or null if it is unknown. */
  @Nullable LogEntryProto members() throws IOException {
    Path members = membersFile();
    return Files.exists(members) ? LogEntryProto.parseFrom(Files.readAllBytes(members)) : null;
  }

  private Path membersFile() {
    return file.resolveSibling(file.getFileName() + MEMBERS);
  }

  /** Deletes the file. Called once the state machine has installed this snapshot or a later one. */
  public void delete() {
    try {
      Files.deleteIfExists(file);
      Files.deleteIfExists(membersFile());
    } catch (IOException e) {
      LOG.atWarn()
          .addKeyValue("file", file)
          .addKeyValue("error", e.toString())
          .log(
              "the file of a received snapshot could not be deleted; it will be deleted at "
                  + "the next startup");
    }
  }

  /** Returns the latest snapshot in a directory. The directory need not exist. */
  public static Optional<ReceivedSnapshot> latest(Path directory) throws IOException {
    if (!Files.isDirectory(directory)) {
      return Optional.empty();
    }
    try (Stream<Path> files = Files.list(directory)) {
      return files
          .flatMap(file -> of(file).stream())
          .max(Comparator.comparingLong(one -> one.position.index()));
    }
  }

  private static Optional<ReceivedSnapshot> of(Path file) {
    Matcher name = NAME.matcher(file.getFileName().toString());
    return name.matches() && Files.isRegularFile(file, LinkOption.NOFOLLOW_LINKS)
        ? Optional.of(
            new ReceivedSnapshot(
                file,
                new LogPosition(Long.parseLong(name.group(1)), Long.parseLong(name.group(2)))))
        : Optional.empty();
  }
}
