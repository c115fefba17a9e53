package dev.rowan.api.lock;

import com.google.protobuf.ByteString;
import dev.rowan.proto.etcdserverpb.RangeRequest;
import dev.rowan.proto.etcdserverpb.ResponseHeader;
import dev.rowan.proto.etcdserverpb.WatchCreateRequest;
import dev.rowan.proto.mvccpb.Event;
import dev.rowan.proto.mvccpb.KeyValue;
import dev.rowan.proto.v3electionpb.CampaignRequest;
import dev.rowan.proto.v3electionpb.CampaignResponse;
import dev.rowan.proto.v3electionpb.ElectionGrpc;
import dev.rowan.proto.v3electionpb.LeaderKey;
import dev.rowan.proto.v3electionpb.LeaderRequest;
import dev.rowan.proto.v3electionpb.LeaderResponse;
import dev.rowan.proto.v3electionpb.ProclaimRequest;
import dev.rowan.proto.v3electionpb.ProclaimResponse;
import dev.rowan.proto.v3electionpb.ResignRequest;
import dev.rowan.proto.v3electionpb.ResignResponse;
import io.grpc.Channel;
import io.grpc.StatusException;
import io.grpc.stub.StreamObserver;

/**
 * The Election service (EL-1, EL-2). The oldest key under an election's name belongs to the leader,
 * and stores the leader's proclaimed value.
 */
public final class ElectionService extends ElectionGrpc.ElectionImplBase {
  private final Channel channel;

  /** Creates the service on top of a channel to the KV, Lease and Watch services. */
  public ElectionService(Channel channel) {
    this.channel = channel;
  }

  @Override
  public void campaign(CampaignRequest request, StreamObserver<CampaignResponse> reply) {
    BlockingClient.start(channel, reply, client -> reply.onNext(campaign(client, request)));
  }

  private static CampaignResponse campaign(BlockingClient client, CampaignRequest request)
      throws StatusException, InterruptedException {
    long leaseId = client.lease(request.getLease());
    ByteString value = request.getValue();
    try (var candidate = new Contender(client, request.getName(), leaseId)) {
      var entry = candidate.createKey(value);
      if (!entry.getSucceeded()
          && !entry.getResponses(0).getResponseRange().getKvs(0).getValue().equals(value)) {
        var _ = proclaim(client, candidate.key(), value);
      }
      candidate.awaitTurn();
      candidate.win();
      return CampaignResponse.newBuilder()
          .setHeader(entry.getHeader())
          .setLeader(candidate.key())
          .build();
    }
  }

  @Override
  public void proclaim(ProclaimRequest request, StreamObserver<ProclaimResponse> reply) {
    BlockingClient.start(
        channel,
        reply,
        client -> {
          LeaderKey leader = withLease(client, request.hasLeader(), request.getLeader());
          ResponseHeader header = proclaim(client, leader, request.getValue());
          reply.onNext(ProclaimResponse.newBuilder().setHeader(header).build());
        });
  }

  private static ResponseHeader proclaim(BlockingClient client, LeaderKey leader, ByteString value)
      throws StatusException {
    var txn = Contender.ifCreated(leader, Contender.put(leader, value)).build();
    var proclaimed = client.kv().txn(txn);
    if (!proclaimed.getSucceeded()) {
      throw BlockingClient.error("election: not leader");
    }
    return proclaimed.getHeader();
  }

  @Override
  public void resign(ResignRequest request, StreamObserver<ResignResponse> reply) {
    BlockingClient.start(
        channel,
        reply,
        client -> {
          LeaderKey leader = withLease(client, request.hasLeader(), request.getLeader());
          var resigned = Contender.delete(client, leader);
          reply.onNext(ResignResponse.newBuilder().setHeader(resigned.getHeader()).build());
        });
  }

  /**
   * Returns the leader key of a request, granting a new lease if the key has none. Resign doesn't
   * need a lease, but etcd grants one anyway, and clients can observe that lease.
   */
  private static LeaderKey withLease(BlockingClient client, boolean given, LeaderKey leader)
      throws StatusException {
    if (!given) {
      throw BlockingClient.error("\"leader\" field must be provided");
    }
    return leader.toBuilder().setLease(client.lease(leader.getLease())).build();
  }

  @Override
  public void leader(LeaderRequest request, StreamObserver<LeaderResponse> reply) {
    BlockingClient.start(
        channel,
        reply,
        client -> {
          var found = client.kv().range(oldest(request.getName()));
          if (found.getKvsCount() == 0) {
            throw BlockingClient.error("election: no leader");
          }
          reply.onNext(response(found.getHeader(), found.getKvs(0)));
        });
  }

  private static RangeRequest oldest(ByteString name) {
    return Contender.keys(name)
        .setSortTarget(RangeRequest.SortTarget.CREATE)
        .setSortOrder(RangeRequest.SortOrder.ASCEND)
        .setLimit(1)
        .build();
  }

  private static LeaderResponse response(ResponseHeader header, KeyValue leader) {
    return LeaderResponse.newBuilder().setHeader(header).setKv(leader).build();
  }

  @Override
  public void observe(LeaderRequest request, StreamObserver<LeaderResponse> reply) {
    BlockingClient.start(
        channel,
        reply,
        client -> {
          try {
            while (true) {
              LeaderResponse leader = awaitLeader(client, request.getName());
              reply.onNext(leader);
              follow(client, leader, reply);
            }
          } catch (StatusException e) {
            // As in etcd, the stream is closed without an error.
          }
        });
  }

  /** Returns the current leader or, if there is none, waits for the first candidate. */
  private static LeaderResponse awaitLeader(BlockingClient client, ByteString name)
      throws StatusException, InterruptedException {
    while (true) {
      var found = client.kv().range(oldest(name));
      if (found.getKvsCount() > 0) {
        return response(found.getHeader(), found.getKvs(0));
      }
      var candidates =
          WatchCreateRequest.newBuilder()
              .setKey(Contender.keys(name).getKey())
              .setRangeEnd(Contender.keys(name).getRangeEnd())
              .setStartRevision(found.getHeader().getRevision() + 1)
              .addFilters(WatchCreateRequest.FilterType.NODELETE);
      try (var watch = client.watch(candidates)) {
        var created = watch.next();
        if (created.getEventsCount() > 0) {
          KeyValue first = created.getEvents(0).getKv();
          var header = created.getHeader().toBuilder().setRevision(first.getModRevision());
          return response(header.build(), first);
        }
      }
    }
  }

  /**
   * Sends each value that a leader proclaims, until its key is deleted or a compaction cancels the
   * watch.
   */
  private static void follow(
      BlockingClient client, LeaderResponse leader, StreamObserver<LeaderResponse> reply)
      throws StatusException, InterruptedException {
    var changes =
        WatchCreateRequest.newBuilder()
            .setKey(leader.getKv().getKey())
            .setStartRevision(leader.getHeader().getRevision() + 1);
    try (var watch = client.watch(changes)) {
      while (true) {
        client.awaitReady();
        var changed = watch.next();
        for (Event event : changed.getEventsList()) {
          if (event.getType() == Event.EventType.DELETE) {
            return;
          }
          reply.onNext(response(changed.getHeader(), event.getKv()));
        }
        if (changed.getCanceled()) {
          return;
        }
      }
    }
  }
}
