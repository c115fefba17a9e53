package dev.rowan.raft.files;

import dev.rowan.raft.RaftException;
import dev.rowan.support.DurableFiles;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.apache.ratis.proto.RaftProtos.LogEntryProto;
import org.apache.ratis.thirdparty.com.google.protobuf.InvalidProtocolBufferException;
import org.jspecify.annotations.Nullable;

/**
 * The file in which Ratis stores the latest committed configuration. The log may no longer contain
 * that configuration's entry.
 */
final class MembersFile {
  static final String NAME = "raft-meta.conf";

  private MembersFile() {}

  /** Returns the saved configuration entry, or null if the file doesn't exist. */
  static @Nullable LogEntryProto read(Path directory) throws RaftException.DamagedLog, IOException {
    Path file = directory.resolve(NAME);
    if (!Files.exists(file)) {
      return null;
    }
    LogEntryProto entry = tryParse(file);
    if (entry == null || !entry.hasConfigurationEntry()) {
      throw new RaftException.DamagedLog(file, "the file contains no member list");
    }
    return entry;
  }

  /**
   * Deletes the file if it is empty, which is how Ratis leaves it when the disk is full. The log
   * still contains the entry that Ratis was saving.
   */
  static void deleteIfEmpty(Path directory) throws IOException {
    Path file = directory.resolve(NAME);
    if (Files.exists(file) && Files.size(file) == 0) {
      Files.delete(file);
    }
  }

  /** Saves the latest configuration from a log file that is about to be deleted. */
  static void save(Path directory, Segment deleted) throws IOException {
    if (!deleted.members().isEmpty()) {
      save(directory, deleted.members().getLast());
    }
  }

  /**
   * Saves a configuration entry that is about to be deleted from the log, unless the file contains
   * a newer one.
   */
  static void save(Path directory, LogEntryProto members) throws IOException {
    LogEntryProto known = tryParse(directory.resolve(NAME));
    if (known == null || known.getIndex() < members.getIndex()) {
      write(directory, members);
    }
  }

  /** Parses the file, or returns null if it is missing or malformed. */
  private static @Nullable LogEntryProto tryParse(Path file) throws IOException {
    try {
      return Files.exists(file) ? LogEntryProto.parseFrom(Files.readAllBytes(file)) : null;
    } catch (InvalidProtocolBufferException e) {
      return null;
    }
  }

  /** Durably replaces the file. */
  static void write(Path directory, LogEntryProto entry) throws IOException {
    DurableFiles.write(directory.resolve(NAME), entry.toByteString().asReadOnlyByteBuffer());
  }
}
