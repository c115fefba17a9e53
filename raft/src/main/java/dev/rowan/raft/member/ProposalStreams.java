package dev.rowan.raft.member;

import com.google.protobuf.ByteString;
import dev.rowan.raft.files.EntryHeader;
import dev.rowan.raft.ratis.ProposalAppender;
import java.util.HashMap;
import java.util.Map;

/**
 * Lets the leader accept proposals streamed by followers that run version 0.1. In later versions,
 * only the leader proposes.
 *
 * <p>A stream starts with its session, its term and its first sequence number. After a broken
 * connection, a follower resends the proposals that it hasn't yet seen applied. This class appends
 * each sequence number exactly once and in order. Its state covers a single term, and need not
 * outlive the process.
 *
 * <p>Thread-safe. Calls may block, like those of {@link ProposalAppender}.
 */
final class ProposalStreams {
  private final ProposalAppender intake;

  /** The next expected sequence number of each session in {@link #term}. */
  private final Map<Long, Long> expected = new HashMap<>();

  private long term;

  ProposalStreams(ProposalAppender intake) {
    this.intake = intake;
  }

  /**
   * Starts a stream, or resumes an earlier stream with the same session and term.
   *
   * @return false if this member isn't the leader in that term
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
   * Appends an entry, unless it has already been appended.
   *
   * @return false if the entry was rejected, in which case the rest of the stream is rejected too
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
    if (intake.append(header, entry) != ProposalAppender.Appended.YES) {
      return false;
    }
    expected.put(header.session(), next + 1);
    return true;
  }
}
