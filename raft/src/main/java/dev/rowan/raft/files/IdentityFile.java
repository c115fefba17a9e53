package dev.rowan.raft.files;

import dev.rowan.raft.MemberIdentity;
import dev.rowan.raft.RaftConfig;
import dev.rowan.raft.RaftException;
import java.io.IOException;
import java.io.InputStream;
import java.io.StringWriter;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.util.HexFormat;
import java.util.Properties;
import org.jspecify.annotations.Nullable;

/** The file that says to which cluster and member a folder belongs. */
final class IdentityFile {
  private static final String NAME = "member";
  private static final String CLUSTER = "cluster";
  private static final String MEMBER = "member";
  private static final String BEGUN = "begun";
  private static final int HEX = 16;

  /** More than the file ever has. */
  private static final int BYTES_MAX = 512;

  private final RaftConfig config;
  private final Path file;

  IdentityFile(RaftConfig config) {
    this.config = config;
    file = config.folder().resolve(NAME);
  }

  /** Returns null if the folder has no member yet. */
  static @Nullable MemberIdentity read(Path folder) throws RaftException {
    Path file = folder.resolve(NAME);
    if (!Files.exists(file)) {
      return null;
    }
    try {
      Properties known = properties(file);
      return new MemberIdentity(id(known, CLUSTER), id(known, MEMBER));
    } catch (IOException | IllegalArgumentException e) {
      throw new RaftException.WrongFolder(
          file
              + ": unreadable ids of the cluster and the member: "
              + e
              + ". If the folder is another program's, name another data directory");
    }
  }

  private static long id(Properties known, String name) {
    return Long.parseUnsignedLong(known.getProperty(name, ""), HEX);
  }

  private static Properties properties(Path file) throws IOException {
    Properties properties = new Properties();
    try (InputStream in = Files.newInputStream(file)) {
      properties.load(in);
    }
    return properties;
  }

  /** Whether a file is what a crash leaves of this one before it has its name. */
  static boolean isUnfinished(Path file) throws IOException {
    if (!Files.isRegularFile(file, LinkOption.NOFOLLOW_LINKS)) {
      return false;
    }
    try (InputStream in = Files.newInputStream(file)) {
      String text = new String(in.readNBytes(BYTES_MAX), StandardCharsets.ISO_8859_1);
      return text.chars().allMatch(c -> c == 0) || text.contains(BEGUN + "=false");
    }
  }

  boolean exists() {
    return Files.exists(file);
  }

  Path path() {
    return file;
  }

  /** Checks the owner. Returns whether the log was begun: then it must be there. */
  boolean check() throws RaftException, IOException {
    Properties known = properties(file);
    String cluster = hex(config.clusterId());
    String member = hex(config.memberId());
    if (!cluster.equals(known.getProperty(CLUSTER)) || !member.equals(known.getProperty(MEMBER))) {
      throw new RaftException.WrongFolder(
          "%s: it belongs to member %s of cluster %s, not to member %s of cluster %s"
              .formatted(
                  config.folder(),
                  known.getProperty(MEMBER),
                  known.getProperty(CLUSTER),
                  member,
                  cluster));
    }
    return Boolean.parseBoolean(known.getProperty(BEGUN));
  }

  /** Replaces the file, durably. */
  void write(boolean begun) throws IOException {
    Properties properties = new Properties();
    properties.setProperty(CLUSTER, hex(config.clusterId()));
    properties.setProperty(MEMBER, hex(config.memberId()));
    properties.setProperty(BEGUN, Boolean.toString(begun));
    StringWriter text = new StringWriter();
    properties.store(text, null);
    DurableFiles.write(file, ByteBuffer.wrap(text.toString().getBytes(StandardCharsets.UTF_8)));
  }

  private static String hex(long id) {
    return HexFormat.of().toHexDigits(id);
  }
}
