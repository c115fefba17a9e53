package dev.rowan.it.conformance;

import com.google.protobuf.Message;
import dev.rowan.it.Client;
import dev.rowan.it.StreamSession;
import dev.rowan.proto.etcdserverpb.CompactionRequest;
import dev.rowan.proto.etcdserverpb.CompactionResponse;
import dev.rowan.proto.etcdserverpb.DeleteRangeRequest;
import dev.rowan.proto.etcdserverpb.DeleteRangeResponse;
import dev.rowan.proto.etcdserverpb.KVGrpc;
import dev.rowan.proto.etcdserverpb.LeaseGrantRequest;
import dev.rowan.proto.etcdserverpb.LeaseGrantResponse;
import dev.rowan.proto.etcdserverpb.LeaseGrpc;
import dev.rowan.proto.etcdserverpb.LeaseLeasesRequest;
import dev.rowan.proto.etcdserverpb.LeaseLeasesResponse;
import dev.rowan.proto.etcdserverpb.LeaseRevokeRequest;
import dev.rowan.proto.etcdserverpb.LeaseRevokeResponse;
import dev.rowan.proto.etcdserverpb.LeaseTimeToLiveRequest;
import dev.rowan.proto.etcdserverpb.LeaseTimeToLiveResponse;
import dev.rowan.proto.etcdserverpb.PutRequest;
import dev.rowan.proto.etcdserverpb.PutResponse;
import dev.rowan.proto.etcdserverpb.RangeRequest;
import dev.rowan.proto.etcdserverpb.RangeResponse;
import dev.rowan.proto.etcdserverpb.TxnRequest;
import dev.rowan.proto.etcdserverpb.TxnResponse;
import io.grpc.CallOptions;
import io.grpc.Channel;
import io.grpc.MethodDescriptor;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.grpc.stub.ClientCalls;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;
import java.util.concurrent.TimeUnit;

/**
 * The connection to one of the compared servers for the duration of a test case. It sends requests
 * and records each request with its response. A failed call records its error and returns an empty
 * response. Not thread-safe.
 */
public final class Side implements AutoCloseable {
  private final String name;
  private final Client client;
  private final long base;
  private final Renderer renderer;
  private final Transcript transcript = new Transcript();
  private final List<Runnable> closers = new ArrayList<>();

  /**
   * Creates the connection to one server at the start of a test case.
   *
   * @param base the store's current revision
   * @param renderer a renderer that is used for this server only
   */
  Side(String name, Client client, long base, Renderer renderer) {
    this.renderer = renderer;
    this.name = name;
    this.client = client;
    this.base = base;
  }

  /** Returns the store's revision at the start of the case, plus an offset. */
  public long rev(long after) {
    return base + after;
  }

  /** Reads a range. */
  public RangeResponse range(RangeRequest.Builder request) {
    return call(KVGrpc.getRangeMethod(), request.build(), RangeResponse.getDefaultInstance());
  }

  /** Puts a key. */
  public PutResponse put(PutRequest.Builder request) {
    return call(KVGrpc.getPutMethod(), request.build(), PutResponse.getDefaultInstance());
  }

  /** Puts each key with its own name as the value. */
  public void putAll(String... keys) {
    for (String key : keys) {
      put(Requests.put(key, key));
    }
  }

  /** Deletes a range. */
  public DeleteRangeResponse delete(DeleteRangeRequest.Builder request) {
    return call(
        KVGrpc.getDeleteRangeMethod(), request.build(), DeleteRangeResponse.getDefaultInstance());
  }

  /** Runs a transaction. */
  public TxnResponse txn(TxnRequest.Builder request) {
    return call(KVGrpc.getTxnMethod(), request.build(), TxnResponse.getDefaultInstance());
  }

  /** Compacts the store, and waits until the compaction is complete. */
  public CompactionResponse compact(long revision) {
    return compact(CompactionRequest.newBuilder().setRevision(revision).setPhysical(true));
  }

  /** Sends a compaction request. */
  public CompactionResponse compact(CompactionRequest.Builder request) {
    return call(
        KVGrpc.getCompactMethod(), request.build(), CompactionResponse.getDefaultInstance());
  }

  /** Grants a lease. If the id is 0, the server chooses an id, which the transcript masks. */
  public LeaseGrantResponse grant(long ttlSeconds, long leaseId) {
    LeaseGrantRequest request =
        LeaseGrantRequest.newBuilder().setTTL(ttlSeconds).setID(leaseId).build();
    try {
      LeaseGrantResponse answer = unary(LeaseGrpc.getLeaseGrantMethod(), request);
      if (leaseId == 0) {
        renderer.maskLease(answer.getID());
      }
      recordStep(renderer.text(request), renderer.text(answer));
      return answer;
    } catch (StatusRuntimeException e) {
      recordStep(renderer.text(request), renderer.text(e.getStatus()));
      return LeaseGrantResponse.getDefaultInstance();
    }
  }

  /** Revokes a lease. */
  public LeaseRevokeResponse revoke(long leaseId) {
    return call(
        LeaseGrpc.getLeaseRevokeMethod(),
        LeaseRevokeRequest.newBuilder().setID(leaseId).build(),
        LeaseRevokeResponse.getDefaultInstance());
  }

  /** Queries a lease's remaining TTL and its keys. */
  public LeaseTimeToLiveResponse timeToLive(long leaseId, boolean keys) {
    return call(
        LeaseGrpc.getLeaseTimeToLiveMethod(),
        LeaseTimeToLiveRequest.newBuilder().setID(leaseId).setKeys(keys).build(),
        LeaseTimeToLiveResponse.getDefaultInstance());
  }

  /** Lists the leases. */
  public LeaseLeasesResponse leases() {
    return call(
        LeaseGrpc.getLeaseLeasesMethod(),
        LeaseLeasesRequest.getDefaultInstance(),
        LeaseLeasesResponse.getDefaultInstance());
  }

  /** Reads a range as a stream, and records each message. */
  public void rangeStream(RangeRequest.Builder request) {
    rangeStream(client.channel(), request);
  }

  /** Reads a range as a stream on the given channel. */
  public void rangeStream(Channel channel, RangeRequest.Builder request) {
    List<String> answers = new ArrayList<>();
    try {
      Iterator<? extends Message> messages =
          KVGrpc.newBlockingStub(channel)
              .withDeadlineAfter(Client.CALL_TIMEOUT)
              .rangeStream(request.build());
      messages.forEachRemaining(message -> answers.add(renderer.text(message)));
    } catch (StatusRuntimeException e) {
      answers.add(renderer.text(e.getStatus()));
    }
    recordStep("stream " + renderer.text(request.build()), String.join("\n", answers));
  }

  /** Records the leases in the order in which the server lists them. */
  public void leasesInOrder() {
    LeaseLeasesResponse list =
        unary(LeaseGrpc.getLeaseLeasesMethod(), LeaseLeasesRequest.getDefaultInstance());
    recordStep(
        "order of leases", list.getLeasesList().stream().map(this::text).toList().toString());
  }

  /** Opens a Watch stream, which is closed at the end of the case. */
  public Watches watches() {
    return watches(client.channel());
  }

  /** Opens a Watch stream on the given channel. */
  public Watches watches(Channel channel) {
    Watches opened = new Watches(Client.watch(channel), this);
    closers.add(opened::close);
    return opened;
  }

  /** Opens a LeaseKeepAlive stream, which is closed at the end of the case. */
  public KeepAlives keepAlives() {
    return keepAlives(client.channel());
  }

  /** Opens a LeaseKeepAlive stream on the given channel. */
  public KeepAlives keepAlives(Channel channel) {
    KeepAlives opened = new KeepAlives(Client.keepAlive(channel), this);
    closers.add(opened::close);
    return opened;
  }

  /** Starts a call that may block. The call is cancelled at the end of the case. */
  public <Q extends Message, R extends Message> PendingCall<Q, R> startCall(
      MethodDescriptor<Q, R> method, Q request) {
    PendingCall<Q, R> begun =
        new PendingCall<>(StreamSession.open(client.channel(), method), request, this);
    closers.add(begun::cancel);
    return begun;
  }

  /** Returns the underlying client, for calls that this class doesn't wrap. */
  public Client client() {
    return client;
  }

  /** Makes a call and records it. Returns {@code empty} if the call fails. */
  public <Q extends Message, R extends Message> R call(
      MethodDescriptor<Q, R> method, Q request, R empty) {
    return call(client.channel(), method, request, empty);
  }

  /** Makes a call on the given channel, which may for example add metadata. */
  public <Q extends Message, R extends Message> R call(
      Channel channel, MethodDescriptor<Q, R> method, Q request, R empty) {
    try {
      R answer = unary(channel, method, request);
      recordStep(renderer.text(request), renderer.text(answer));
      return answer;
    } catch (StatusRuntimeException e) {
      recordStep(renderer.text(request), renderer.text(e.getStatus()));
      return empty;
    }
  }

  /** Makes a call without recording it. The call must succeed. */
  public <Q, R> R unary(MethodDescriptor<Q, R> method, Q request) {
    return unary(client.channel(), method, request);
  }

  /** Records a request and a response that the caller has already rendered as text. */
  public void recordStep(String request, String answer) {
    transcript.add(request, answer);
  }

  /** Renders a message for comparison. */
  public String text(Message message) {
    return renderer.text(message);
  }

  /** Renders an error for comparison. */
  public String text(Status status) {
    return renderer.text(status);
  }

  /** Returns the server's name, for use in failure messages. */
  public String name() {
    return name;
  }

  /** Returns the requests and responses recorded so far. */
  public Transcript transcript() {
    return transcript;
  }

  @Override
  public void close() {
    closers.forEach(Runnable::run);
  }

  private static <Q, R> R unary(Channel channel, MethodDescriptor<Q, R> method, Q request) {
    CallOptions options =
        CallOptions.DEFAULT.withDeadlineAfter(Client.CALL_TIMEOUT.toSeconds(), TimeUnit.SECONDS);
    return ClientCalls.blockingUnaryCall(channel, method, options, request);
  }
}
