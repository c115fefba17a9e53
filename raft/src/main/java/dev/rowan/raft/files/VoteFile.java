package dev.rowan.raft.files;

import dev.rowan.raft.RaftException;
import dev.rowan.support.DurableFiles;
import java.io.IOException;
import java.io.InputStream;
import java.io.StringWriter;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Properties;
import org.apache.ratis.protocol.RaftPeerId;

/**
 * The member's current term and the vote that it cast in that term.
 *
 * @param votedFor the id of the candidate, or 0 if the member hasn't voted
 */
record VoteFile(long term, long votedFor) {
  static final String NAME = "raft-meta";
  private static final String TERM = "term";
  private static final String VOTED_FOR = "votedFor";

  static boolean in(Path directory) {
    return Files.exists(directory.resolve(NAME));
  }

  static VoteFile read(Path directory) throws RaftException.DamagedLog, IOException {
    Path file = directory.resolve(NAME);
    Properties known = new Properties();
    try (InputStream in = Files.newInputStream(file)) {
      known.load(in);
    }
    String term = known.getProperty(TERM, "");
    if (!term.matches("\\d{1,18}")) {
      throw new RaftException.DamagedLog(file, "it contains no term");
    }
    String vote = known.getProperty(VOTED_FOR, "");
    try {
      long votedFor = vote.isEmpty() ? 0 : Peers.id(RaftPeerId.valueOf(vote));
      return new VoteFile(Long.parseLong(term), votedFor);
    } catch (NumberFormatException e) {
      throw new RaftException.DamagedLog(file, "its vote is not a valid member id");
    }
  }

  /** Replaces the file and syncs the directory, so that the change is durable. */
  void write(Path directory) throws IOException {
    replace(directory);
    DurableFiles.syncDirectory(directory);
  }

  /** Replaces the file. The change is durable once the directory is synced. */
  void replace(Path directory) throws IOException {
    Properties properties = new Properties();
    properties.setProperty(TERM, Long.toString(term));
    properties.setProperty(VOTED_FOR, votedFor == 0 ? "" : Peers.id(votedFor).toString());
    StringWriter text = new StringWriter();
    properties.store(text, null);
    DurableFiles.replace(
        directory.resolve(NAME), ByteBuffer.wrap(text.toString().getBytes(StandardCharsets.UTF_8)));
  }
}
