package dev.rowan.raft.ratis;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import dev.rowan.raft.LogPosition;
import dev.rowan.raft.Peer;
import dev.rowan.raft.files.LogFiles;
import dev.rowan.raft.files.Peers;
import dev.rowan.raft.transport.Frame;
import dev.rowan.raft.transport.Payload;
import dev.rowan.raft.transport.PeerLinks;
import java.io.IOException;
import java.time.Duration;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.BooleanSupplier;
import org.apache.ratis.proto.RaftProtos.RaftRpcReplyProto;
import org.apache.ratis.proto.RaftProtos.RequestVoteReplyProto;
import org.apache.ratis.proto.RaftProtos.RequestVoteRequestProto;
import org.apache.ratis.proto.RaftProtos.TermIndexProto;
import org.apache.ratis.server.protocol.RaftServerProtocol;
import org.apache.ratis.server.protocol.TermIndex;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Carries Ratis' vote requests and votes between members. Each vote is made durable before it is
 * sent, and is withheld if it would initialize an empty store while another member has data.
 *
 * <p>A member has data if its log contains an entry, or if it was restored from a snapshot. In a
 * new quorum no member has data, so a majority is enough.
 *
 * <pre>
 * members 1, 2, 3; only 1 was restored, so 2 and 3 are a majority without data
 *   1 campaigns           Ratis ignores the votes of 2 and 3, which may have lost their disks
 *   2 asks 1 and 3        it waits for both. 1 has data, so the vote of 3 is ignored
 *   3 campaigns           2 doesn't vote for it
 *   1 stops               2 and 3 keep waiting for it
 *   2 and 3 restart       they have forgotten about 1's data, and initialize an empty store
 * </pre>
 *
 * <p>Thread-safe.
 */
public final class Votes {
  private static final Logger LOG = LoggerFactory.getLogger(Votes.class);

  /** The interval between warnings that this member is waiting for another member's data. */
  private static final Duration WARNING_INTERVAL = Duration.ofMinutes(1);

  /**
   * The term and index that a member without data reports as its last log entry. The values that
   * Ratis reports for an empty log would make the member appear to have been restored from a
   * snapshot.
   */
  private static final TermIndexProto NO_ENTRY = TermIndexProto.newBuilder().setIndex(-1).build();

  private final RatisState leadership;
  private final Roles roles;
  private final PeerLinks links;
  private final LogFiles files;
  private final BooleanSupplier diskLags;
  private final Duration election;
  private final ElectionTimeout timeout;
  private final Map<Thread, CompletableFuture<?>> inFlight = new ConcurrentHashMap<>();

  /** The id of another member that has data, or 0 if none is known. */
  private final AtomicLong memberWithData = new AtomicLong();

  /** The reasons for failed votes since the last known leader, keyed by the other member's id. */
  private final Map<Long, String> refusals = new ConcurrentHashMap<>();

  /** The time at which the next warning is due. Used by the Raft thread. */
  private long warnNanos;

  /** The latest term in which this member's vote for itself is durable. */
  @GuardedBy("this")
  private long syncedTerm = -1;

  Votes(
      Duration election,
      ElectionTimeout timeout,
      RatisState leadership,
      Roles roles,
      PeerLinks links,
      LogFiles files,
      BooleanSupplier diskLags) {
    this.election = election;
    this.timeout = timeout;
    this.leadership = leadership;
    this.roles = roles;
    this.links = links;
    this.files = files;
    this.diskLags = diskLags;
    warnNanos = System.nanoTime() + election.multipliedBy(2).toNanos();
  }

  /** Records whether another member has data. */
  public void noteData(long member, boolean data) {
    memberWithData.updateAndGet(known -> data ? member : known == member ? 0 : known);
  }

  private boolean empty() {
    return leadership.last().index() < 0;
  }

  /** Returns whether this member has no data but knows of a member that does. */
  private boolean awaitsData() {
    return memberWithData.get() != 0 && empty();
  }

  /** Returns whether this member may become the leader. */
  public boolean mayCampaign() {
    return leadership.mayCampaign() && !awaitsData() && !diskLags.getAsBoolean();
  }

  /** Makes this member's vote for itself durable before another member learns of the term. */
  synchronized void sync(long term) throws IOException {
    if (term > syncedTerm) {
      files.sync();
      syncedTerm = term;
    }
  }

  /**
   * Requests a vote for this member. Ratis calls this method on a separate thread for each voter.
   */
  RequestVoteReplyProto requestVote(RequestVoteRequestProto request) throws IOException {
    roles.prepareToLead();
    long voter = Peers.id(request.getServerRequest().getReplyId().asReadOnlyByteBuffer());
    if (diskLags.getAsBoolean()) {
      // Don't request the vote, because the request would postpone the voter's own election.
      throw new IOException("this member's disk is too slow");
    }
    long began = System.nanoTime();
    if (!request.getPreVote()) {
      try {
        sync(request.getCandidateTerm());
      } finally {
        // Record the delay even on failure. On a very slow disk, Ratis times out and interrupts the
        // sync, so no vote ever arrives whose delay could be measured.
        noteDelay(voter, since(began).multipliedBy(ElectionTimeout.FSYNCS_PER_VOTE));
      }
    }
    boolean empty = empty();
    RequestVoteRequestProto sent =
        empty ? request.toBuilder().setCandidateLastEntry(NO_ENTRY).build() : request;
    CompletableFuture<RequestVoteReplyProto> call =
        request.getPreVote()
            ? send(voter, sent, election.multipliedBy(2))
            : send(voter, sent, timeout.voteTimeout())
                .thenApply(reply -> timed(voter, reply, began));
    if (empty && request.getPreVote()) {
      surveyOthers(voter, sent);
    }
    // The shutdown flag is ignored because a leader also sends it to a joining member. RemovalCheck
    // detects actual removals.
    RequestVoteReplyProto.Builder reply = await(call).toBuilder().setShouldShutdown(false);
    if (!empty && reply.hasLastEntry() && reply.getLastEntry().getIndex() < 0) {
      refusals.put(voter, "its vote is ignored because its log is empty");
    }
    if (!mayCampaign()) {
      reply.getServerReplyBuilder().setSuccess(false);
    }
    return reply.build();
  }

  private RequestVoteReplyProto timed(long voter, RequestVoteReplyProto reply, long beganNanos) {
    if (reply.getServerReply().getSuccess()) {
      noteDelay(voter, since(beganNanos));
    }
    return reply;
  }

  private static Duration since(long nanos) {
    return Duration.ofNanos(System.nanoTime() - nanos);
  }

  private void noteDelay(long voter, Duration delay) {
    if (timeout.allowFor(delay)) {
      refusals.put(
          voter, "its vote arrives too late: check the disks, or raise --election-timeout");
    }
  }

  /**
   * Queries the remaining voters and waits for their responses, because one of them may have data.
   */
  private void surveyOthers(long voter, RequestVoteRequestProto request) throws IOException {
    // Ratis waits at least one election timeout for the votes.
    Duration atMost = election.multipliedBy(3).dividedBy(4);
    await(
        CompletableFuture.allOf(
            leadership.members().otherVoters(leadership.memberId()).stream()
                .filter(other -> other != voter)
                .map(other -> send(other, request, atMost).handle((reply, failure) -> true))
                .toArray(CompletableFuture<?>[]::new)));
  }

  private CompletableFuture<RequestVoteReplyProto> send(
      long voter, RequestVoteRequestProto request, Duration atMost) {
    return links
        .call(
            voter,
            Frame.VOTE,
            Payload.of(request),
            atMost,
            body -> Payload.parse(body, RequestVoteReplyProto.parser()))
        .thenApply(reply -> {
          noteData(voter, reply.hasLastEntry() && reply.getLastEntry().getIndex() >= 0);
          return reply;
        });
  }

  private <T> T await(CompletableFuture<T> call) throws IOException {
    inFlight.put(Thread.currentThread(), call);
    try {
      return PeerRpc.await(call);
    } finally {
      inFlight.remove(Thread.currentThread());
    }
  }

  /**
   * Stops waiting for votes, because another member has won or is campaigning in a later term.
   * Ratis doesn't respond to that member until its own election has finished.
   */
  void abandonElection() {
    inFlight.values().forEach(call -> call.cancel(false));
  }

  /**
   * Logs a warning if this member has been waiting for another member's data. Called by the Raft
   * thread once per heartbeat interval.
   */
  void warnIfAwaitingData() {
    long now = System.nanoTime();
    if (!awaitsData() || leadership.leaderId() != 0) {
      warnNanos = now + election.multipliedBy(2).toNanos();
    } else if (now - warnNanos >= 0) {
      warnNanos = now + WARNING_INTERVAL.toNanos();
      LOG.atWarn()
          .addKeyValue("member", Peers.id(memberWithData.get()))
          .log(
              "another member has data and this one has none, so this member is waiting. Start the"
                  + " other members that have data, or restore this member from the same"
                  + " snapshot");
    }
  }

  /** Handles a candidate's vote request. A granted vote is made durable before it is returned. */
  RequestVoteReplyProto handleVoteRequest(long candidate, RequestVoteRequestProto request)
      throws IOException {
    boolean data =
        request.hasCandidateLastEntry() && request.getCandidateLastEntry().getIndex() >= 0;
    noteData(candidate, data);
    if (!data && awaitsData()) {
      return rejection(request);
    }
    if (!request.getPreVote() && request.getCandidateTerm() > leadership.term()) {
      abandonElection();
    }
    RequestVoteReplyProto reply =
        ((RaftServerProtocol) leadership.division())
            .requestVote(
                data ? request : request.toBuilder().setCandidateLastEntry(NO_ENTRY).build());
    if (reply.getServerReply().getSuccess() && !request.getPreVote()) {
      files.sync();
    }
    if (!reply.getServerReply().getSuccess()) {
      refusals.put(candidate, "its vote request was refused because " + reason(candidate, request));
    }
    return reply.toBuilder().setShouldShutdown(false).build();
  }

  private String reason(long candidate, RequestVoteRequestProto request) {
    LogPosition own = leadership.last();
    TermIndex other = TermIndex.valueOf(request.getCandidateLastEntry());
    if (TermIndex.valueOf(own.term(), own.index()).compareTo(other) > 0) {
      return "its log is older than this member's";
    }
    boolean known =
        leadership.members().peers().stream()
            .anyMatch(peer -> peer.id() == candidate && peer.role() == Peer.Role.VOTER);
    return known
        ? "this member had a leader, or had already voted in that term"
        : "this member doesn't recognize it as a voter";
  }

  /** Returns the reasons why votes failed since the last call, keyed by the other member's id. */
  public Map<String, String> takeRefusals() {
    Map<String, String> taken = new TreeMap<>();
    refusals.forEach((member, why) -> taken.put(Peers.id(member).toString(), why));
    refusals.clear();
    return taken;
  }

  private RequestVoteReplyProto rejection(RequestVoteRequestProto request) {
    return RequestVoteReplyProto.newBuilder()
        .setServerReply(
            RaftRpcReplyProto.newBuilder()
                .setRequestorId(request.getServerRequest().getRequestorId())
                .setReplyId(Peers.id(leadership.memberId()).toByteString())
                .setRaftGroupId(request.getServerRequest().getRaftGroupId()))
        .setTerm(leadership.term())
        .setLastEntry(NO_ENTRY)
        .build();
  }
}
