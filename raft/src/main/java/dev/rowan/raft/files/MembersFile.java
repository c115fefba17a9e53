package dev.rowan.raft.files;

import dev.rowan.raft.RaftException;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.apache.ratis.proto.RaftProtos.LogEntryProto;
import org.apache.ratis.thirdparty.com.google.protobuf.InvalidProtocolBufferException;
import org.jspecify.annotations.Nullable;

/** Ratis' file with the newest committed members, whose entry the log may no longer have. */
final class MembersFile {
  static final String NAME = "raft-meta.conf";

  private MembersFile() {}

  /** Returns null if there is no such file. */
  static @Nullable LogEntryProto read(Path folder) throws RaftException.DamagedLog, IOException {
    Path file = folder.resolve(NAME);
    if (!Files.exists(file)) {
      return null;
    }
    LogEntryProto entry = parsed(file);
    if (entry == null || !entry.hasConfigurationEntry()) {
      throw new RaftException.DamagedLog(file, "no members are in it");
    }
    return entry;
  }

  /** Ratis empties the file if the disk is full. The log still has the entry that it was saving. */
  static void deleteIfEmpty(Path folder) throws IOException {
    Path file = folder.resolve(NAME);
    if (Files.exists(file) && Files.size(file) == 0) {
      Files.delete(file);
    }
  }

  /** Saves the newest members of a file of the log that is about to be deleted. */
  static void keep(Path folder, Segment deleted) throws IOException {
    if (!deleted.members().isEmpty()) {
      keep(folder, deleted.members().getLast());
    }
  }

  /** Saves the members of an entry that is about to be deleted, unless the file has newer ones. */
  static void keep(Path folder, LogEntryProto members) throws IOException {
    LogEntryProto known = parsed(folder.resolve(NAME));
    if (known == null || known.getIndex() < members.getIndex()) {
      write(folder, members);
    }
  }

  /** Returns null if there is no such file, or an unreadable one. */
  private static @Nullable LogEntryProto parsed(Path file) throws IOException {
    try {
      return Files.exists(file) ? LogEntryProto.parseFrom(Files.readAllBytes(file)) : null;
    } catch (InvalidProtocolBufferException e) {
      return null;
    }
  }

  /** Replaces the file, durably. */
  static void write(Path folder, LogEntryProto entry) throws IOException {
    DurableFiles.write(folder.resolve(NAME), entry.toByteString().asReadOnlyByteBuffer());
  }
}
