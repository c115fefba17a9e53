package dev.rowan.raft.member;

import com.google.protobuf.ByteString;
import dev.rowan.raft.files.EntryHeader;
import dev.rowan.raft.ratis.Intake;
import java.util.HashMap;
import java.util.Map;

/**
 * Accepts the proposals that followers of version 0.1 stream to this member while it leads. Later
 * versions propose only while they lead themselves.
 *
 * <p>A stream begins with its session, its term and its first sequence number. After a broken
 * connection, a follower resends the proposals that it hasn't seen applied. This class appends each
 * number once and in order. Its state covers one term, and need not outlive the process.
 *
 * <p>Any thread. It may wait, as {@link Intake} does.
 */
final class ProposalStreams {
  private final Intake intake;

  /** The next sequence number of each session, in {@link #term}. */
  private final Map<Long, Long> expected = new HashMap<>();

  private long term;

  ProposalStreams(Intake intake) {
    this.intake = intake;
  }

  /**
   * Begins a stream, or continues an earlier one of the same session and term.
   *
   * @return false if this member doesn't lead in that term
   */
  synchronized boolean begin(long session, long streamTerm, long firstSequence) {
    if (!intake.leads(streamTerm)) {
      return false;
    }
    if (term != streamTerm) {
      expected.clear();
      term = streamTerm;
    }
    expected.putIfAbsent(session, firstSequence);
    return true;
  }

  /**
   * Appends an entry, unless it was appended before.
   *
   * @return false if the entry was rejected. Then the rest of the stream is rejected too
   */
  synchronized boolean accept(EntryHeader header, ByteString entry) {
    boolean current = header.term() == term && intake.leads(term);
    Long next = current ? expected.get(header.session()) : null;
    if (next == null || header.sequence() > next) {
      return false;
    }
    if (header.sequence() < next) {
      return true;
    }
    if (intake.append(header, entry) != Intake.Appended.YES) {
      return false;
    }
    expected.put(header.session(), next + 1);
    return true;
  }
}
