package dev.rowan.raft.files;

import dev.rowan.raft.BootstrapState;
import dev.rowan.raft.MemberIdentity;
import dev.rowan.raft.RaftConfig;
import dev.rowan.raft.RaftException;
import dev.rowan.support.DurableFiles;
import dev.rowan.support.PrivateFiles;
import java.io.IOException;
import java.io.InputStream;
import java.io.InputStreamReader;
import java.io.Reader;
import java.io.StringWriter;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.util.HexFormat;
import java.util.Properties;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** The file that records which cluster and member a directory belongs to. */
public final class IdentityFile {
  private static final String NAME = "member";
  private static final String CLUSTER = "cluster";
  private static final String MEMBER = "member";
  private static final String BEGUN = "begun";
  private static final String FIRST = "first";
  private static final String RECOVERY = "recovery";
  private static final int HEX = 16;

  /** The number of bytes at the start of the file that are searched for {@link #BEGUN}. */
  private static final int BYTES_MAX = 512;

  private final RaftConfig config;
  private final Path file;

  IdentityFile(RaftConfig config) {
    this.config = config;
    file = config.dir().resolve(NAME);
  }

  /**
   * Returns the identity stored in a directory, or null if the directory doesn't belong to a member
   * yet.
   */
  static @Nullable MemberIdentity read(Path directory) throws RaftException {
    Path file = directory.resolve(NAME);
    if (!Files.exists(file)) {
      return null;
    }
    try {
      Properties stored = properties(file);
      return new MemberIdentity(id(stored, CLUSTER), id(stored, MEMBER));
    } catch (IOException | IllegalArgumentException e) {
      throw new RaftException.WrongDirectory(
          file
              + ": cannot read the cluster id and member id: "
              + e
              + ". If the directory belongs to another program, specify a different data "
              + "directory");
    }
  }

  /**
   * Reads whether a member has created a log, and the cluster's initial members, from its
   * directory. The directory need not exist.
   */
  public static BootstrapState beginning(Path directory) throws IOException {
    Path file = directory.resolve(NAME);
    Properties stored = Files.exists(file) ? properties(file) : new Properties();
    return new BootstrapState(
        Boolean.parseBoolean(stored.getProperty(BEGUN)), stored.getProperty(FIRST, ""));
  }

  /** Durably assigns a directory to a member, creating the directory if it is missing. */
  public static void write(Path directory, MemberIdentity identity, BootstrapState beginning)
      throws IOException {
    Path file = directory.resolve(NAME);
    Properties properties = Files.exists(file) ? properties(file) : new Properties();
    properties.remove(FIRST);
    properties.setProperty(CLUSTER, hex(identity.clusterId()));
    properties.setProperty(MEMBER, hex(identity.memberId()));
    properties.setProperty(BEGUN, Boolean.toString(beginning.hasLog()));
    if (!beginning.initialMembers().isEmpty()) {
      properties.setProperty(FIRST, beginning.initialMembers());
    }
    store(directory, properties);
  }

  private static void store(Path directory, Properties properties) throws IOException {
    StringWriter text = new StringWriter();
    properties.store(text, null);
    Files.createDirectories(directory, PrivateFiles.DIRECTORY);
    DurableFiles.write(
        directory.resolve(NAME), ByteBuffer.wrap(text.toString().getBytes(StandardCharsets.UTF_8)));
    DurableFiles.syncDirectory(directory.toAbsolutePath().resolveSibling("."));
  }

  /**
   * Deletes a directory if it contains nothing but the identity file, and otherwise leaves it
   * unchanged.
   */
  public static void release(Path directory) throws IOException {
    try (Stream<Path> files = Files.list(directory)) {
      if (files.count() != 1) {
        return;
      }
    }
    Files.delete(directory.resolve(NAME));
    Files.delete(directory);
  }

  /** Returns whether a directory contains an identity file. */
  public static boolean isIn(Path directory) {
    return Files.exists(directory.resolve(NAME));
  }

  private static long id(Properties stored, String name) {
    return Long.parseUnsignedLong(stored.getProperty(name, ""), HEX);
  }

  private static Properties properties(Path file) throws IOException {
    Properties properties = new Properties();
    try (Reader in = new InputStreamReader(Files.newInputStream(file), StandardCharsets.UTF_8)) {
      properties.load(in);
    }
    return properties;
  }

  /**
   * Returns whether a file is a temporary identity file, left behind by a crash before the rename.
   */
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

  /**
   * Checks that the directory belongs to this member. Returns whether the member has started a log,
   * in which case the log must exist.
   */
  boolean check() throws RaftException, IOException {
    Properties stored = properties(file);
    String cluster = hex(config.clusterId());
    String member = hex(config.memberId());
    if (!cluster.equals(stored.getProperty(CLUSTER))
        || !member.equals(stored.getProperty(MEMBER))) {
      throw new RaftException.WrongDirectory(
          ("%s: the directory belongs to member %s of cluster %s, not to member %s of "
                  + "cluster %s")
              .formatted(
                  config.dir(),
                  stored.getProperty(MEMBER),
                  stored.getProperty(CLUSTER),
                  member,
                  cluster));
    }
    return Boolean.parseBoolean(stored.getProperty(BEGUN));
  }

  /** Durably replaces the file. */
  void write(boolean begun) throws IOException {
    write(
        config.dir(),
        new MemberIdentity(config.clusterId(), config.memberId()),
        new BootstrapState(begun, beginning(config.dir()).initialMembers()));
  }

  long recovery() throws IOException {
    return Long.parseLong(properties(file).getProperty(RECOVERY, "0"));
  }

  void setRecovery(long term) throws IOException {
    Properties properties = properties(file);
    properties.setProperty(RECOVERY, Long.toString(term));
    store(config.dir(), properties);
  }

  private static String hex(long id) {
    return HexFormat.of().toHexDigits(id);
  }
}
