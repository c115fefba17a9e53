package dev.rowan.cli.warmup;

import com.google.protobuf.ByteString;
import dev.rowan.proto.etcdserverpb.Compare;
import dev.rowan.proto.etcdserverpb.DeleteRangeRequest;
import dev.rowan.proto.etcdserverpb.KVGrpc;
import dev.rowan.proto.etcdserverpb.PutRequest;
import dev.rowan.proto.etcdserverpb.RangeRequest;
import dev.rowan.proto.etcdserverpb.RequestOp;
import dev.rowan.proto.etcdserverpb.TxnRequest;
import dev.rowan.proto.etcdserverpb.WatchCreateRequest;
import dev.rowan.proto.etcdserverpb.WatchGrpc;
import dev.rowan.proto.etcdserverpb.WatchRequest;
import dev.rowan.proto.etcdserverpb.WatchResponse;
import io.grpc.Grpc;
import io.grpc.InsecureChannelCredentials;
import io.grpc.ManagedChannel;
import io.grpc.stub.StreamObserver;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;

/**
 * The load of {@link Warmup}: first the requests of tools and probes to each server, then many
 * clients with requests like kube-apiserver's, and one watcher of all keys.
 */
public final class WarmupLoad {
  private static final int CALL_ROUNDS = 100;
  private static final int GETS = 4;
  private static final int PAGE = 100;
  private static final int LIST_ROUNDS = 10;
  private static final int VALUE_BYTES = 512;
  private static final long DEADLINE_SECONDS = 60;

  /** A slow machine trains with what it gets done in this time. */
  private static final Duration LOAD_MAX = Duration.ofSeconds(30);

  private static final ByteString PREFIX = ByteString.copyFromUtf8("/warmup/");
  private static final ByteString PREFIX_END = ByteString.copyFromUtf8("/warmup0");

  private final KVGrpc.KVBlockingStub stub;
  private final ByteString value = ByteString.copyFrom(new byte[VALUE_BYTES]);

  private WarmupLoad(ManagedChannel channel) {
    stub = KVGrpc.newBlockingStub(channel);
  }

  private KVGrpc.KVBlockingStub kv() {
    return stub.withDeadlineAfter(DEADLINE_SECONDS, TimeUnit.SECONDS);
  }

  /**
   * Takes the number of clients, the number of objects for each client, and the addresses of
   * servers over one store. Throws if a response is unexpected.
   */
  public static void main(String[] args) throws Exception {
    List<ManagedChannel> channels = new ArrayList<>();
    int count = Integer.parseInt(args[0]);
    int objects = Integer.parseInt(args[1]);
    for (String target : List.of(args).subList(2, args.length)) {
      channels.add(Grpc.newChannelBuilder(target, InsecureChannelCredentials.create()).build());
      WarmupCalls.make(channels.getLast(), target, 1);
    }
    var events = new Semaphore(0);
    StreamObserver<WatchRequest> watch =
        WatchGrpc.newStub(channels.getFirst()).watch(new Watched(events));
    watch.onNext(
        WatchRequest.newBuilder()
            .setCreateRequest(
                WatchCreateRequest.newBuilder()
                    .setKey(PREFIX)
                    .setRangeEnd(PREFIX_END)
                    .setStartRevision(1)
                    .setPrevKv(true))
            .build());
    List<WarmupLoad> loads = channels.stream().map(WarmupLoad::new).toList();
    int changes = 0;
    try (ExecutorService clients = Executors.newVirtualThreadPerTaskExecutor()) {
      List<Future<Integer>> running = new ArrayList<>();
      for (int client = 0; client < count; client++) {
        String name = client + "/";
        WarmupLoad load = loads.get(client % loads.size());
        running.add(clients.submit(() -> load.client(name, objects)));
      }
      for (Future<Integer> client : running) {
        changes += client.get();
      }
    }
    if (!events.tryAcquire(changes, DEADLINE_SECONDS, TimeUnit.SECONDS)) {
      throw new IllegalStateException("the server lost events");
    }
    watch.onCompleted();
    WarmupCalls.make(channels.getLast(), args[args.length - 1], CALL_ROUNDS);
    WarmupCalls.end(channels.getLast());
    for (ManagedChannel channel : channels) {
      var _ = channel.shutdownNow().awaitTermination(DEADLINE_SECONDS, TimeUnit.SECONDS);
    }
  }

  /** Returns the number of changes. */
  private int client(String name, int objects) {
    long begun = System.nanoTime();
    int round = 0;
    for (; round < objects && System.nanoTime() - begun < LOAD_MAX.toNanos(); round++) {
      ByteString key = PREFIX.concat(ByteString.copyFromUtf8(name + round));
      RequestOp put =
          RequestOp.newBuilder()
              .setRequestPut(PutRequest.newBuilder().setKey(key).setValue(value))
              .build();
      long created = change(key, 0, put);
      for (int get = 0; get < GETS; get++) {
        check(kv().range(RangeRequest.newBuilder().setKey(key).build()).getKvsCount() == 1);
      }
      long updated = change(key, created, put);
      if (round % LIST_ROUNDS == 0) {
        check(kv().range(page()).getKvsCount() > 0);
      }
      RequestOp delete =
          RequestOp.newBuilder()
              .setRequestDeleteRange(DeleteRangeRequest.newBuilder().setKey(key))
              .build();
      change(key, updated, delete);
    }
    return round * 3;
  }

  private static RangeRequest page() {
    return RangeRequest.newBuilder().setKey(PREFIX).setRangeEnd(PREFIX_END).setLimit(PAGE).build();
  }

  private long change(ByteString key, long seenRevision, RequestOp change) {
    TxnRequest txn =
        TxnRequest.newBuilder()
            .addCompare(
                Compare.newBuilder()
                    .setTarget(Compare.CompareTarget.MOD)
                    .setResult(Compare.CompareResult.EQUAL)
                    .setKey(key)
                    .setModRevision(seenRevision))
            .addSuccess(change)
            .addFailure(
                RequestOp.newBuilder().setRequestRange(RangeRequest.newBuilder().setKey(key)))
            .build();
    var response = kv().txn(txn);
    check(response.getSucceeded());
    return response.getHeader().getRevision();
  }

  private static void check(boolean asExpected) {
    if (!asExpected) {
      throw new IllegalStateException("unexpected response");
    }
  }

  /** Counts events. If the stream ends early, events are missing. */
  private record Watched(Semaphore events) implements StreamObserver<WatchResponse> {
    @Override
    public void onNext(WatchResponse response) {
      events.release(response.getEventsCount());
    }

    @Override
    public void onError(Throwable error) {}

    @Override
    public void onCompleted() {}
  }
}
