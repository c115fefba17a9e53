package dev.rowan.quorum;

import com.google.protobuf.ByteString;
import dev.rowan.dialects.Filling;
import dev.rowan.dialects.Head;
import dev.rowan.dialects.LogException;
import dev.rowan.dialects.LogRow;
import dev.rowan.dialects.MetaRow;
import dev.rowan.dialects.sqlite.MemberFile;
import dev.rowan.proto.rowanpb.Note;
import dev.rowan.quorum.QuorumConfig.Member;
import dev.rowan.quorum.members.MemberIds;
import dev.rowan.raft.MemberIdentity;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * A member of a new quorum that gets its first state before it runs, from a restore. Each member
 * gets the same state on its own machine.
 *
 * <p>The state counts as the result of the log's first entry, in the term before the first
 * election. So the log begins after it, and a member that is added later gets a copy of the store.
 *
 * @param file of the member's data
 * @param folder of the member's log, which gets the member's identity and the first members
 * @param members of the new quorum
 */
public record SeededMember(Path file, Path folder, long memberId, List<Member> members) {
  private static final ByteString SEEDED =
      Note.newBuilder()
          .setApplied(Note.Applied.newBuilder().setTerm(0).setIndex(0))
          .build()
          .toByteString();

  public SeededMember {
    members = List.copyOf(members);
  }

  public long clusterId() {
    return MemberIds.cluster(members.stream().map(Member::id).toList());
  }

  /**
   * A store that no member has run with.
   *
   * @param seeded whether it was restored for a member; otherwise it is a single server's
   * @param follower whether it follows another store
   */
  record Found(Head head, boolean seeded, boolean follower) {}

  /** Returns null if the file is missing or fresh, or if a member has run with it. */
  static @Nullable Found find(Path file) throws LogException {
    if (file.toFile().length() == 0) {
      return null;
    }
    try (MemberFile opened = MemberFile.openExisting(file)) {
      ByteString note = opened.note();
      boolean unused = note.isEmpty() || note.equals(SEEDED);
      return unused && !opened.head().isFresh()
          ? new Found(opened.head(), !note.isEmpty(), opened.isFollower())
          : null;
    }
  }

  /** Whether a store has had one batch only, as after a restore. */
  public static boolean isJustFilled(Head head) {
    return head.position() == Head.FILLED_POSITION;
  }

  /** Makes a single server's store the first state of its member. Changes no other file. */
  static void adopt(MemberFile file) throws LogException {
    if (!file.head().isFresh() && file.note().isEmpty()) {
      file.note(SEEDED);
    }
  }

  /**
   * Begins to fill the file. Makes the file if it is missing, and closes it with the filling.
   *
   * @param token identifies the state: equal for equal states only
   * @throws LogException.Conflict if the file has data
   */
  public Filling fill(long token) throws LogException {
    MemberFile opened = MemberFile.open(file, clusterId());
    try {
      return new Seeding(this, opened, opened.fill(token, SEEDED));
    } catch (LogException e) {
      opened.close();
      throw e;
    }
  }

  private void identify() throws LogException {
    try {
      var _ =
          new MemberFolder(folder, null, false, List.of())
              .give(new MemberIdentity(clusterId(), memberId), members);
    } catch (IOException e) {
      throw new LogException.UnknownOutcome("writing to " + folder + ": " + e, e);
    }
  }

  /** Syncs the file at the end, because its commits don't wait for the disk. */
  private record Seeding(SeededMember member, MemberFile opened, Filling filling)
      implements Filling {
    @Override
    public void add(List<LogRow> rows, List<MetaRow> meta) throws LogException {
      filling.add(rows, meta);
    }

    @Override
    public Head finish(long revision, long compactRevision, long prunedRevision)
        throws LogException {
      Head head = filling.finish(revision, compactRevision, prunedRevision);
      opened.sync();
      member.identify();
      return head;
    }

    @Override
    public void close() {
      filling.close();
      opened.close();
    }
  }
}
