package dev.rowan.raft.ratis;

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
 * Sends Ratis' votes between members. Makes them durable first, and withholds those that would
 * begin an empty store while another member has data.
 *
 * <p>A member has data if its log has an entry, or if it was restored from a snapshot. In a new
 * quorum no member has any, and a majority is enough.
 *
 * <pre>
 * members 1, 2, 3; only 1 was restored, so 2 and 3 are a majority without data
 *   1 stands              Ratis doesn't count the votes of 2 and 3: they may have lost their disks
 *   2 asks 1 and 3        and waits for both. 1 has data, so the vote of 3 doesn't count
 *   3 stands              2 doesn't vote for it
 *   1 stops               2 and 3 still wait for it
 *   2 and 3 start again   they no longer know of 1, and begin an empty store
 * </pre>
 *
 * <p>Any thread.
 */
public final class Votes {
  private static final Logger LOG = LoggerFactory.getLogger(Votes.class);

  /** Interval between warnings that this member waits for another one's data. */
  private static final Duration WARN_AGAIN = Duration.ofMinutes(1);

  /** The last entry of a member without data. Ratis would send that of a restored one. */
  private static final TermIndexProto NO_ENTRY = TermIndexProto.newBuilder().setIndex(-1).build();

  private final Leadership leadership;
  private final Roles roles;
  private final PeerLinks links;
  private final LogFiles files;
  private final BooleanSupplier diskLags;
  private final Duration election;
  private final ElectionTimeout timeout;
  private final Map<Thread, CompletableFuture<?>> underWay = new ConcurrentHashMap<>();

  /** Another member with data; 0 if none is known. */
  private final AtomicLong holder = new AtomicLong();

  /** Why votes were lost since the last leader, by the other member. */
  private final Map<Long, String> refusals = new ConcurrentHashMap<>();

  /** When the next warning is due. Used by the Raft thread. */
  private long warnNanos;

  /** The newest term in which this member's vote for itself is durable. Guarded by this object. */
  private long syncedTerm = -1;

  Votes(
      Duration election,
      ElectionTimeout timeout,
      Leadership leadership,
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
    holder.updateAndGet(known -> data ? member : known == member ? 0 : known);
  }

  private boolean empty() {
    return leadership.last().index() < 0;
  }

  /** Whether this member has no data and knows one that has. */
  private boolean awaitsData() {
    return holder.get() != 0 && empty();
  }

  /** Whether this member may become the leader. */
  public boolean mayStand() {
    return leadership.stands() && !awaitsData() && !diskLags.getAsBoolean();
  }

  /** Makes this member's vote for itself durable before another member learns of the term. */
  synchronized void sync(long term) throws IOException {
    if (term > syncedTerm) {
      files.sync();
      syncedTerm = term;
    }
  }

  /** Requests a vote for this member. Ratis calls it on a separate thread for each voter. */
  RequestVoteReplyProto ask(RequestVoteRequestProto request) throws IOException {
    roles.prepareToLead();
    long voter = Peers.id(request.getServerRequest().getReplyId().asReadOnlyByteBuffer());
    if (diskLags.getAsBoolean()) {
      // Each request would also postpone the voter's own election.
      throw new IOException("this member's disk is too slow");
    }
    long began = System.nanoTime();
    if (!request.getPreVote()) {
      try {
        sync(request.getCandidateTerm());
      } finally {
        // On a very slow disk, Ratis gives up and interrupts the sync, so no vote is ever seen.
        noteDelay(voter, since(began).multipliedBy(ElectionTimeout.FSYNCS_PER_VOTE));
      }
    }
    boolean empty = empty();
    RequestVoteRequestProto sent =
        empty ? request.toBuilder().setCandidateLastEntry(NO_ENTRY).build() : request;
    CompletableFuture<RequestVoteReplyProto> call =
        request.getPreVote()
            ? send(voter, sent, election.multipliedBy(2))
            : send(voter, sent, timeout.voteMax()).thenApply(reply -> timed(voter, reply, began));
    if (empty && request.getPreVote()) {
      surveyOthers(voter, sent);
    }
    // RemovalCheck decides about a removal: a leader also reports one to a member that joins.
    RequestVoteReplyProto.Builder reply = await(call).toBuilder().setShouldShutdown(false);
    if (!empty && reply.hasLastEntry() && reply.getLastEntry().getIndex() < 0) {
      refusals.put(voter, "its vote doesn't count, because it has no entry");
    }
    if (!mayStand()) {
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
      refusals.put(voter, "its vote comes late: check the disks, or raise --election-timeout");
    }
  }

  /** Waits for the other voters' answers, because one of them may have data. */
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
    underWay.put(Thread.currentThread(), call);
    try {
      return PeerRpc.await(call);
    } finally {
      underWay.remove(Thread.currentThread());
    }
  }

  /**
   * Stops waiting for votes, because another member has won or stands in a later term. Ratis
   * answers that member only once its own election has ended.
   */
  void abandonElection() {
    underWay.values().forEach(call -> call.cancel(false));
  }

  /** Called by the Raft thread, once a heartbeat. */
  void warnIfAwaitingData() {
    long now = System.nanoTime();
    if (!awaitsData() || leadership.leaderId() != 0) {
      warnNanos = now + election.multipliedBy(2).toNanos();
    } else if (now - warnNanos >= 0) {
      warnNanos = now + WARN_AGAIN.toNanos();
      LOG.atWarn()
          .addKeyValue("member", Peers.id(holder.get()))
          .log(
              "another member has data and this one has none, so this one waits. Start the other"
                  + " members with data, or restore this one from the same snapshot");
    }
  }

  /** Answers a candidate, once the vote is durable. */
  RequestVoteReplyProto answer(long candidate, RequestVoteRequestProto request) throws IOException {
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
      refusals.put(candidate, "it was refused, because " + reason(candidate, request));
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
        ? "this member had a leader, or had voted in that term"
        : "this member doesn't know it as a voter";
  }

  /** Returns why votes were lost since the last call, by the other member. */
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
