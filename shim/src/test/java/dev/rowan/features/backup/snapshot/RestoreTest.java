package dev.rowan.features.backup.snapshot;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.ByteString;
import dev.rowan.base.command.CommandException;
import dev.rowan.base.command.Progress;
import dev.rowan.dialects.CommitLog;
import dev.rowan.dialects.Head;
import dev.rowan.dialects.LogException;
import dev.rowan.dialects.LogRow;
import dev.rowan.dialects.MetaRow;
import dev.rowan.dialects.RevisionLog;
import dev.rowan.dialects.RowId;
import dev.rowan.dialects.endpoint.Endpoint;
import dev.rowan.dialects.sqlite.MemberFile;
import dev.rowan.features.backup.snapshot.bolt.BoltBucket;
import dev.rowan.features.backup.snapshot.bolt.BoltWriter;
import dev.rowan.features.quorum.PeerUrl;
import dev.rowan.features.quorum.QuorumConfig;
import dev.rowan.features.quorum.SeededMember;
import dev.rowan.proto.authpb.User;
import dev.rowan.proto.mvccpb.KeyValue;
import dev.rowan.proto.rowanpb.Note;
import dev.rowan.store.model.LeaseRows;
import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class RestoreTest {
  private static final ByteString A = ByteString.copyFromUtf8("a");

  @TempDir Path directory;
  private FileChannel channel;
  private BoltWriter writer;
  private BoltBucket keys;

  private Path file() {
    return directory.resolve("snapshot.db");
  }

  private Endpoint target() {
    return new Endpoint.Sqlite(directory.resolve("data").resolve("rowan.db"));
  }

  @BeforeEach
  void begin() throws IOException {
    channel = FileChannel.open(file(), StandardOpenOption.CREATE, StandardOpenOption.WRITE);
    writer = new BoltWriter(channel);
    keys = writer.bucket(EtcdBuckets.KEY);
    writer.bucket(EtcdBuckets.META);
  }

  private void put(long revision, long sub, ByteString key) throws IOException {
    KeyValue kv =
        KeyValue.newBuilder()
            .setKey(key)
            .setValue(key)
            .setCreateRevision(revision)
            .setModRevision(revision)
            .setVersion(1)
            .build();
    keys.put(new RevisionKey(revision, sub, false).encode(), kv.toByteString());
  }

  private void compacted(long revision) throws IOException {
    ByteString key = new RevisionKey(revision, 0, false).encode();
    writer.bucket(EtcdBuckets.META).put(EtcdBuckets.SCHEDULED_COMPACT, key);
  }

  private RestoreReport restore() throws IOException, CommandException {
    writer.finish();
    channel.close();
    return Restore.restore(new RestoreSource(file(), true, 0), target(), Progress.IGNORED);
  }

  private void assertRejected(String why) throws LogException {
    assertThatThrownBy(this::restore)
        .isInstanceOf(CommandException.class)
        .hasMessageContaining(why);
    try (RevisionLog log = target().open(false)) {
      assertThat(log.head().position()).isEqualTo(1);
      assertThat(contents(log)).isEmpty();
    }
  }

  private static List<Object> contents(RevisionLog log) throws LogException {
    List<Object> found = new ArrayList<>();
    log.load(
        new CommitLog.LoadVisitor() {
          @Override
          public void meta(MetaRow row) {
            found.add(row);
          }

          @Override
          public void row(
              long id, byte[] key, long created, long version, long leaseId, int valueBytes) {
            found.add(id);
          }
        });
    return found;
  }

  /** If the restore accepted these rows, Rowan couldn't start with the restored store. */
  @ParameterizedTest
  @ValueSource(strings = {"authUsers", "authRoles", "auth"})
  void usersAndRolesThatCannotBeReadAreRejected(String bucket) throws Exception {
    put(2, 0, A);
    writer.bucket(bucket).put(A, ByteString.copyFromUtf8("not it"));

    assertThatThrownBy(this::restore).hasMessageContaining("it is damaged: ");
  }

  @Test
  void rowsAndMetaRowsAreRestored() throws Exception {
    put(2, 0, A);
    put(3, 0, A);
    put(3, 1, ByteString.copyFromUtf8("b"));
    keys.put(
        new RevisionKey(4, 0, true).encode(),
        KeyValue.newBuilder().setKey(A).build().toByteString());
    writer.bucket("lease").put(LeaseRows.id(7), StoredLease.encode(7, 100));
    ByteString user = User.newBuilder().setName(A).build().toByteString();
    writer.bucket("authUsers").put(A, user);

    RestoreReport report = restore();

    assertThat(report.text("restored")).contains("revision 4, compact revision -1, 4 changes");
    assertThat(report.text("restored")).contains("1 leases, 1 users, 0 roles, 0 alarms");
    try (RevisionLog log = target().open(false)) {
      Head head = log.head();
      assertThat(head.revision()).isEqualTo(4);
      assertThat(head.compactRevision()).isEqualTo(-1);
      assertThat(contents(log))
          .containsExactlyInAnyOrder(
              new MetaRow("lease", LeaseRows.id(7), LeaseRows.blob(7, 100)),
              new MetaRow("authUsers", A, user),
              RowId.of(2, 0),
              RowId.of(3, 0),
              RowId.of(3, 1),
              RowId.of(4, 0));
      assertThat(log.rows(new long[] {RowId.of(4, 0)}))
          .containsExactly(new LogRow(RowId.of(4, 0), A, ByteString.EMPTY, 0, 0, 0));
    }
  }

  @Test
  void emptyStoreIsRestored() throws Exception {
    assertThat(restore().head().revision()).isEqualTo(1);
  }

  @Test
  void revisionGapsBelowCompactRevisionAreAccepted() throws Exception {
    put(5, 0, A);
    put(41, 0, A);
    compacted(40);

    Head head = restore().head();

    assertThat(head.revision()).isEqualTo(41);
    assertThat(head.compactRevision()).isEqualTo(40);
  }

  /** The result is the same as with etcdutl snapshot restore --bump-revision --mark-compacted. */
  @Test
  void bumpRevisionRaisesRevisionAndCompactRevision() throws Exception {
    put(2, 0, A);
    put(3, 0, A);
    writer.finish();
    channel.close();

    RestoreReport report =
        Restore.restore(new RestoreSource(file(), true, 100), target(), Progress.IGNORED);

    assertThat(report.head().revision()).isEqualTo(103);
    assertThat(report.head().compactRevision()).isEqualTo(103);
    assertThatThrownBy(() ->
            Restore.restore(
                new RestoreSource(file(), true, Long.MAX_VALUE),
                new Endpoint.Sqlite(directory.resolve("other.db")),
                Progress.IGNORED))
        .hasMessageContaining("--bump-revision is too large");
  }

  /**
   * T-4: the compact revision can exceed every row's revision if the latest rows were tombstones,
   * which the compaction removed.
   */
  @Test
  void compactRevisionAboveEveryRowBecomesTheStoreRevision() throws Exception {
    put(5, 0, A);
    compacted(40);

    assertThat(restore().head().revision()).isEqualTo(40);
    try (RevisionLog log = target().open(false)) {
      assertThat(contents(log)).hasSize(1);
    }
  }

  @Test
  void restoreKeepsBumpedRevisionButDropsPlaceholderRow() throws Exception {
    put(2, 0, A);
    keys.put(new RevisionKey(1_000_000, 0, false).encode(), ByteString.EMPTY);
    compacted(1_000_000);

    RestoreReport report = restore();

    assertThat(report.head().revision()).isEqualTo(1_000_000);
    assertThat(report.rows()).isEqualTo(1);
  }

  @Test
  void missingRevisionIsRejected() throws Exception {
    put(2, 0, A);
    put(4, 0, A);

    assertRejected("it has no revision 3");
  }

  @Test
  void revisionWithTooManyChangesIsRejected() throws Exception {
    put(2, RowId.SUB_MAX, A);
    put(3, RowId.SUB_MAX + 1L, A);

    assertRejected("revision 3 changes more than 4194304 keys");
  }

  @Test
  void revisionAboveSupportedMaximumIsRejected() throws Exception {
    put(RowId.REVISION_MAX + 1, 0, A);

    assertRejected("2199023255552");
  }

  @Test
  void changeWithMismatchedModRevisionIsRejected() throws Exception {
    keys.put(
        new RevisionKey(2, 0, false).encode(),
        KeyValue.newBuilder().setKey(A).setModRevision(3).build().toByteString());

    assertRejected("the change at 2/0 belongs to another revision");
  }

  @Test
  void newerStorageVersionIsRejected() throws Exception {
    writer
        .bucket(EtcdBuckets.META)
        .put(EtcdBuckets.STORAGE_VERSION, ByteString.copyFromUtf8("3.8.0"));

    assertRejected("storage version 3.8.0");
  }

  @Test
  void missingOrNonSnapshotFileIsRejected() throws Exception {
    Files.writeString(file(), "x".repeat(9000));

    assertThatThrownBy(
            () -> Restore.restore(new RestoreSource(file(), true, 0), target(), Progress.IGNORED))
        .hasMessageContaining("not a bbolt file");
    assertThatThrownBy(
            () -> Restore.restore(new RestoreSource(file(), false, 0), target(), Progress.IGNORED))
        .hasMessageContaining("--skip-hash-check");
    assertThatThrownBy(() ->
            Restore.restore(
                new RestoreSource(directory.resolve("none"), false, 0), target(), Progress.IGNORED))
        .hasMessageContaining("no such file");
  }

  @Test
  void restoreIntoNonEmptyStoreIsRejected() throws Exception {
    put(2, 0, A);
    Head first = restore().head();

    assertThatThrownBy(
            () -> Restore.restore(new RestoreSource(file(), true, 0), target(), Progress.IGNORED))
        .isInstanceOf(CommandException.class)
        .hasMessageContaining("rowan.db is not empty");

    try (RevisionLog log = target().open(false)) {
      assertThat(log.head()).isEqualTo(first);
    }
  }

  private SeededMember member(String name) {
    Path data = directory.resolve(name);
    var only = new QuorumConfig.Member(7, "a", List.of(PeerUrl.parse("http://a:1")));
    return new SeededMember(data.resolve("rowan.db"), data.resolve("raft"), 7, List.of(only));
  }

  @Test
  void membersRestoredFromSameSnapshotStartWithIdenticalState() throws Exception {
    put(2, 0, A);
    writer.finish();
    channel.close();

    Head one =
        Restore.restore(new RestoreSource(file(), true, 0), member("m1"), Progress.IGNORED).head();
    Head other =
        Restore.restore(new RestoreSource(file(), true, 0), member("m2"), Progress.IGNORED).head();

    assertThat(one).isEqualTo(other);
    assertThat(one.clusterId()).isEqualTo(member("m1").clusterId());
    assertThat(one.token()).isPositive();
    try (MemberFile opened = MemberFile.open(member("m1").file(), one.clusterId())) {
      assertThat(opened.log().head()).isEqualTo(one);
      Note note = Note.parseFrom(opened.note());
      assertThat(note.hasApplied()).isTrue();
      assertThat(note.getApplied()).isEqualTo(Note.Applied.getDefaultInstance());
    }
    assertThat(
            Restore.restore(new RestoreSource(file(), true, 9), member("m4"), Progress.IGNORED)
                .head()
                .token())
        .as("with another revision")
        .isNotEqualTo(one.token());
    Files.write(file(), new byte[512], StandardOpenOption.APPEND);
    assertThat(
            Restore.restore(new RestoreSource(file(), true, 0), member("m3"), Progress.IGNORED)
                .head()
                .token())
        .as("of another file")
        .isNotEqualTo(one.token());
  }

  @Test
  void restoreIntoExistingMemberDirectoryIsRejected() throws Exception {
    put(2, 0, A);
    writer.finish();
    channel.close();
    Files.createDirectories(member("m1").directory());

    assertThatThrownBy(() ->
            Restore.restore(new RestoreSource(file(), true, 0), member("m1"), Progress.IGNORED))
        .isInstanceOf(CommandException.class)
        .hasMessageContaining("raft belongs to a member that has already run");
    assertThat(member("m1").file()).doesNotExist();
  }
}
