package dev.rowan.raft.files;

import dev.rowan.raft.Beginning;
import dev.rowan.raft.MemberIdentity;
import dev.rowan.raft.RaftConfig;
import dev.rowan.raft.RaftException;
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

/** The file that records the cluster and the member that own a directory. */
public final class IdentityFile {
  private static final String NAME = "member";
  private static final String CLUSTER = "cluster";
  private static final String MEMBER = "member";
  private static final String BEGUN = "begun";
  private static final String FIRST = "first";
  private static final String RECOVERY = "recovery";
  private static final int HEX = 16;

  /** Bytes at the start of the file that contain {@link #BEGUN}. */
  private static final int BYTES_MAX = 512;

  private final RaftConfig config;
  private final Path file;

  IdentityFile(RaftConfig config) {
    this.config = config;
    file = config.folder().resolve(NAME);
  }

  /** Returns null if the directory has no member yet. */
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
              + ". If the directory is another program's, name another data directory");
    }
  }

  /** Reads how a directory's member began. The directory need not exist. */
  public static Beginning beginning(Path folder) throws IOException {
    Path file = folder.resolve(NAME);
    Properties known = Files.exists(file) ? properties(file) : new Properties();
    return new Beginning(
        Boolean.parseBoolean(known.getProperty(BEGUN)), known.getProperty(FIRST, ""));
  }

  /** Assigns a directory to a member, durably. Creates the directory if it is missing. */
  public static void write(Path folder, MemberIdentity identity, Beginning beginning)
      throws IOException {
    Path file = folder.resolve(NAME);
    Properties properties = Files.exists(file) ? properties(file) : new Properties();
    properties.remove(FIRST);
    properties.setProperty(CLUSTER, hex(identity.clusterId()));
    properties.setProperty(MEMBER, hex(identity.memberId()));
    properties.setProperty(BEGUN, Boolean.toString(beginning.begun()));
    if (!beginning.first().isEmpty()) {
      properties.setProperty(FIRST, beginning.first());
    }
    store(folder, properties);
  }

  private static void store(Path folder, Properties properties) throws IOException {
    StringWriter text = new StringWriter();
    properties.store(text, null);
    Files.createDirectories(folder);
    DurableFiles.write(
        folder.resolve(NAME), ByteBuffer.wrap(text.toString().getBytes(StandardCharsets.UTF_8)));
    DurableFiles.syncFolder(folder.toAbsolutePath().resolveSibling("."));
  }

  /** Deletes a directory that has nothing but this file. Leaves any other directory as it is. */
  public static void release(Path folder) throws IOException {
    try (Stream<Path> files = Files.list(folder)) {
      if (files.count() != 1) {
        return;
      }
    }
    Files.delete(folder.resolve(NAME));
    Files.delete(folder);
  }

  /** Whether a directory has a member. */
  public static boolean isIn(Path folder) {
    return Files.exists(folder.resolve(NAME));
  }

  private static long id(Properties known, String name) {
    return Long.parseUnsignedLong(known.getProperty(name, ""), HEX);
  }

  private static Properties properties(Path file) throws IOException {
    Properties properties = new Properties();
    try (Reader in = new InputStreamReader(Files.newInputStream(file), StandardCharsets.UTF_8)) {
      properties.load(in);
    }
    return properties;
  }

  /** Whether a file is this file's temporary copy, left by a crash before the rename. */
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
    write(
        config.folder(),
        new MemberIdentity(config.clusterId(), config.memberId()),
        new Beginning(begun, beginning(config.folder()).first()));
  }

  long recovery() throws IOException {
    return Long.parseLong(properties(file).getProperty(RECOVERY, "0"));
  }

  void setRecovery(long term) throws IOException {
    Properties properties = properties(file);
    properties.setProperty(RECOVERY, Long.toString(term));
    store(config.folder(), properties);
  }

  private static String hex(long id) {
    return HexFormat.of().toHexDigits(id);
  }
}
