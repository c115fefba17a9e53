package dev.rowan.features.backup.snapshot;

import com.google.gson.JsonObject;
import com.google.gson.JsonParseException;
import com.google.gson.JsonParser;
import com.google.protobuf.ByteString;
import com.google.protobuf.UnknownFieldSet;
import dev.rowan.features.backup.snapshot.bolt.BoltReader;
import dev.rowan.support.Digests;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.MessageDigest;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A data directory written by {@code etcdutl snapshot restore} and never used to serve requests.
 * Its log contains one entry for each member, all in term 1, and a snapshot at the last of these
 * entries. In contrast, an etcd server that has found a leader adds an entry with a later term.
 *
 * @param memberId the member for which the directory was restored
 */
public record RestoredEtcd(Path directory, long memberId, List<Member> members) {

  private static final Logger LOG = LoggerFactory.getLogger(RestoredEtcd.class);

  private static final String FIRST_LOG = "0000000000000000-0000000000000000.wal";

  /** An upper bound for the size of a member's log entry. */
  private static final int RECORD_BYTES_MAX = 1 << 16;

  /**
   * METADATA and ENTRY are kinds of log record. CONF_CHANGE is the entry type that adds a member.
   */
  private static final int METADATA = 1;

  private static final int ENTRY = 2;
  private static final int CONF_CHANGE = 1;

  /** A member of an etcd cluster. */
  public record Member(long id, String name, List<String> peerUrls) {
    /** Parses etcd's JSON. Returns null for a member that has never started. */
    static @Nullable Member parse(long id, ByteString json) {
      JsonObject member = JsonParser.parseString(json.toStringUtf8()).getAsJsonObject();
      if (!member.has("name") || !member.has("peerURLs")) {
        return null;
      }
      List<String> urls = new ArrayList<>();
      member.get("peerURLs").getAsJsonArray().forEach(url -> urls.add(url.getAsString()));
      return new Member(id, member.get("name").getAsString(), List.copyOf(urls));
    }
  }

  /**
   * Returns whether a directory contains the term 1 snapshot that a restore leaves behind. This
   * check doesn't open any file.
   */
  public static boolean mayBeAt(Path directory) {
    String[] names = directory.resolve(EtcdDataDirectory.STORE).resolveSibling("").toFile().list();
    return names != null
        && Stream.of(names).anyMatch(name -> name.startsWith("%016x-".formatted(1)));
  }

  /**
   * Reads a freshly restored directory. Returns null for any other directory, including an
   * unreadable one.
   */
  public static @Nullable RestoredEtcd at(Path directory) {
    Path log = directory.resolve(EtcdDataDirectory.LOG).resolve(FIRST_LOG);
    if (!Files.isReadable(log)) {
      return null;
    }
    MemberCollector reading = new MemberCollector();
    try (FileChannel file = FileChannel.open(log)) {
      boolean onlyMembers = EtcdLog.forEach(file, RECORD_BYTES_MAX, reading);
      int count = reading.members.size();
      Path store = directory.resolve(EtcdDataDirectory.STORE);
      boolean restored =
          onlyMembers
              && Files.exists(store.resolveSibling("%016x-%016x.snap".formatted(1, count)))
              && EtcdDataDirectory.appliedIndex(store) == count;
      return restored
          ? new RestoredEtcd(directory, reading.memberId, List.copyOf(reading.members))
          : null;
    } catch (IOException | JsonParseException | IllegalStateException e) {
      LOG.debug("the etcd data directory is not a freshly restored one", e);
      return null;
    }
  }

  /** Collects the members from the log, and stops at the first entry of any other kind. */
  private static final class MemberCollector implements EtcdLog.Visitor {
    private final List<Member> members = new ArrayList<>();
    private long memberId;

    @Override
    public boolean record(ByteBuffer bytes) throws IOException {
      UnknownFieldSet record = UnknownFieldSet.parseFrom(ByteString.copyFrom(bytes));
      long kind = number(record, 1);
      if (kind == METADATA) {
        memberId = number(message(record, 3), 1);
      } else if (kind == ENTRY) {
        UnknownFieldSet entry = message(record, 3);
        if (number(entry, 1) != CONF_CHANGE || number(entry, 2) != 1) {
          return false;
        }
        members.add(member(message(entry, 4)));
      }
      return true;
    }

    private static Member member(UnknownFieldSet change) throws IOException {
      Member member = Member.parse(number(change, 3), bytes(change, 4));
      if (member == null) {
        throw new IOException("a member has no name or no URL");
      }
      return member;
    }

    private static long number(UnknownFieldSet message, int field) {
      return message.getField(field).getVarintList().stream().findFirst().orElse(0L);
    }

    private static ByteString bytes(UnknownFieldSet message, int field) {
      return message.getField(field).getLengthDelimitedList().stream()
          .findFirst()
          .orElse(ByteString.EMPTY);
    }

    private static UnknownFieldSet message(UnknownFieldSet message, int field) throws IOException {
      return UnknownFieldSet.parseFrom(bytes(message, field));
    }
  }

  /**
   * Returns a number that identifies the content. The entries are hashed instead of the file,
   * because each member's restore lays out the same content differently.
   */
  long token() throws IOException {
    MessageDigest sha256 = Digests.sha256();
    BoltReader.Visitor<IOException> hashing =
        (key, value) -> {
          sha256.update(key.asReadOnlyByteBuffer());
          sha256.update(value.asReadOnlyByteBuffer());
        };
    try (BoltReader reader = EtcdDataDirectory.open(directory)) {
      reader.forEach(EtcdBuckets.KEY, hashing);
      for (SnapshotBucket kept : SnapshotBucket.values()) {
        reader.forEach(kept.bucket, hashing);
      }
    }
    return ByteBuffer.wrap(sha256.digest()).getLong();
  }
}
