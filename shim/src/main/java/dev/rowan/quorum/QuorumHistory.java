package dev.rowan.quorum;

import com.google.protobuf.ByteString;
import dev.rowan.dialects.BareRow;
import dev.rowan.dialects.History;
import dev.rowan.dialects.LogException;
import dev.rowan.dialects.LogRow;
import dev.rowan.dialects.RevisionLog;
import dev.rowan.dialects.sqlite.MemberFile;
import java.time.Instant;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The history in this member's file. Each member moves and expires its own rows. If another
 * member's copy replaces the file, the history is that of the copy.
 */
final class QuorumHistory implements History {
  private final MemberFile file;
  private final QuorumMachine machine;
  private final FileReads reads;

  QuorumHistory(MemberFile file, QuorumMachine machine, FileReads reads) {
    this.file = file;
    this.machine = machine;
    this.reads = reads;
  }

  @Override
  public int move(long[] ids, long[] ends) throws LogException {
    return machine.move(ids, ends);
  }

  @Override
  public int expire(long throughEnd, int rowsMax) throws LogException {
    return file.expire(throughEnd, rowsMax);
  }

  @Override
  public boolean lacksSpace() throws LogException {
    return reads.read(_ -> file.lacksSpace());
  }

  private static History of(RevisionLog log) throws LogException {
    History history = log.history();
    if (history == null) {
      throw new LogException.Unavailable(
          "another member's copy, which has no history, replaced the file",
          new IllegalStateException("no history"));
    }
    return history;
  }

  @Override
  public State state() throws LogException {
    return reads.read(log -> of(log).state());
  }

  @Override
  public Page at(long revision, Keys keys, int rowsMax) throws LogException {
    return reads.read(log -> of(log).at(revision, keys, rowsMax));
  }

  @Override
  public Page changes(long afterId, long beforeId, Keys keys, boolean deletionsOnly, int rowsMax)
      throws LogException {
    return reads.read(log -> of(log).changes(afterId, beforeId, keys, deletionsOnly, rowsMax));
  }

  @Override
  public List<@Nullable BareRow> before(List<ByteString> keys, long[] beforeIds)
      throws LogException {
    return reads.read(log -> of(log).before(keys, beforeIds));
  }

  @Override
  public List<@Nullable LogRow> rows(long[] ids) throws LogException {
    return reads.read(log -> of(log).rows(ids));
  }

  @Override
  public long[] times(long[] revisions) throws LogException {
    return reads.read(log -> of(log).times(revisions));
  }

  @Override
  public long revisionAt(Instant time) throws LogException {
    return reads.read(log -> of(log).revisionAt(time));
  }
}
