package dev.rowan.features.quorum;

import com.google.protobuf.ByteString;
import dev.rowan.dialects.BulkLoad;
import dev.rowan.dialects.Head;
import dev.rowan.dialects.LogException;
import dev.rowan.dialects.LogRow;
import dev.rowan.dialects.MetaRow;
import dev.rowan.dialects.sqlite.MemberFile;
import dev.rowan.features.quorum.QuorumConfig.Member;
import dev.rowan.features.quorum.members.MemberIds;
import dev.rowan.proto.rowanpb.Note;
import dev.rowan.raft.MemberIdentity;
import dev.rowan.store.model.Term;
import dev.rowan.support.FileErrors;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * A member of a new quorum that starts from restored data. Every member is restored to the same
 * state, each on its own host.
 *
 * <p>The restored state counts as the first entry of the Raft log, with a term that precedes the
 * first election. The stored log starts after that entry, so a member that is added later receives
 * a snapshot of the store.
 *
 * @param file the member's data file
 * @param directory the directory of the member's log, where the member's identity and the initial
 *     members are stored
 * @param members the members of the new quorum
 */
public record SeededMember(Path file, Path directory, long memberId, List<Member> members) {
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
   * A store that hasn't been used by a quorum member yet.
   *
   * @param seeded whether the store was restored as a quorum member; otherwise it belongs to a
   *     single server
   * @param follower whether the store is a mirror of another store
   */
  record Found(Head head, boolean seeded, boolean follower) {}

  /**
   * Inspects a data file. Returns null if the file is missing or empty, or if a member has already
   * used it.
   */
  static @Nullable Found find(Path file) throws LogException {
    if (file.toFile().length() == 0) {
      return null;
    }
    try (MemberFile opened = MemberFile.openExisting(file)) {
      ByteString note = opened.note();
      boolean unused = note.isEmpty() || note.equals(SEEDED);
      return unused && !opened.head().isFresh()
          ? new Found(opened.head(), !note.isEmpty(), opened.isMirror())
          : null;
    }
  }

  /** Returns whether a store contains exactly one batch, as it does right after a restore. */
  public static boolean isJustFilled(Head head) {
    return head.position() == Head.BULK_LOADED_POSITION;
  }

  /**
   * Marks a single server's store as the initial state of a member. Leaves any other file
   * unchanged.
   */
  static void adopt(MemberFile file) throws LogException {
    if (!file.head().isFresh() && file.note().isEmpty()) {
      file.note(SEEDED);
    }
  }

  /**
   * Starts a bulk load of the file, creating the file if it is missing. Closing the bulk load
   * closes the file.
   *
   * @param token identifies the state; different states must have different tokens
   * @throws LogException.Conflict if the file already contains data
   */
  public BulkLoad fill(long token) throws LogException {
    MemberFile opened = MemberFile.open(file, clusterId());
    try {
      return new Seeding(this, opened, opened.beginBulkLoad(token, SEEDED), new Term());
    } catch (LogException e) {
      opened.close();
      throw e;
    }
  }

  private void storeIdentity() throws LogException {
    try {
      var _ =
          new MemberDirectory(directory, null, false, List.of())
              .assignIdentity(new MemberIdentity(clusterId(), memberId), members);
    } catch (IOException e) {
      throw new LogException.UnknownOutcome(
          "writing to " + directory + ": " + FileErrors.describe(e), e);
    }
  }

  /**
   * A bulk load that syncs the file when it finishes, because commits to a member's file don't wait
   * for the disk. It also raises the term, because Raft starts counting again, and the same members
   * get the same cluster ID.
   */
  private record Seeding(SeededMember member, MemberFile opened, BulkLoad bulkLoad, Term term)
      implements BulkLoad {
    @Override
    public void add(List<LogRow> rows, List<MetaRow> meta) throws LogException {
      List<MetaRow> others = new ArrayList<>();
      for (MetaRow row : meta) {
        if (row.bucket().equals(Term.BUCKET)) {
          term.raiseTo(Term.of(row));
        } else {
          others.add(row);
        }
      }
      bulkLoad.add(rows, others);
    }

    @Override
    public Head finish(long revision, long compactRevision, long prunedRevision)
        throws LogException {
      bulkLoad.add(List.of(), List.of(Term.rowAfterSkip(term.value(), revision)));
      Head head = bulkLoad.finish(revision, compactRevision, prunedRevision);
      opened.sync();
      member.storeIdentity();
      return head;
    }

    @Override
    public void close() {
      bulkLoad.close();
      opened.close();
    }
  }
}
