package dev.rowan.cli.warmup;

import static dev.rowan.cli.warmup.WarmupObjects.PREFIX;
import static dev.rowan.cli.warmup.WarmupObjects.PREFIX_END;

import com.google.protobuf.ByteString;
import dev.rowan.net.tls.SelfSignedCertificate.KeyType;
import dev.rowan.proto.etcdserverpb.Compare;
import dev.rowan.proto.etcdserverpb.DeleteRangeRequest;
import dev.rowan.proto.etcdserverpb.KVGrpc;
import dev.rowan.proto.etcdserverpb.RangeRequest;
import dev.rowan.proto.etcdserverpb.RangeResponse;
import dev.rowan.proto.etcdserverpb.RequestOp;
import dev.rowan.proto.etcdserverpb.TxnRequest;
import dev.rowan.proto.etcdserverpb.WatchCreateRequest;
import dev.rowan.proto.etcdserverpb.WatchGrpc;
import dev.rowan.proto.etcdserverpb.WatchRequest;
import dev.rowan.proto.etcdserverpb.WatchResponse;
import io.grpc.ChannelCredentials;
import io.grpc.Grpc;
import io.grpc.InsecureChannelCredentials;
import io.grpc.ManagedChannel;
import io.grpc.stub.StreamObserver;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;

/**
 * The client workload for {@link Warmup}, which imitates reconnecting kube-apiservers. It opens
 * many connections with client certificates, sends list and watch requests, and then reads and
 * writes keys. Finally, it sends the requests that tools and health probes typically send.
 */
public final class WarmupLoad {
  private static final int CONNECTIONS = 60;
  private static final int WATCHERS = 3;
  private static final int CALL_ROUNDS = 40;
  private static final int GETS = 2;

  /** How many revisions behind the current revision the watchers start. */
  private static final int MISSED = 20;

  private static final int PAGE = 100;
  private static final int LIST_ROUNDS = 10;

  private static final long DEADLINE_SECONDS = 60;

  /**
   * The time limit for the workload. On a slow machine, the class cache is trained only on the work
   * that is completed in this time.
   */
  private static final Duration LOAD_MAX = Duration.ofSeconds(30);

  private final KVGrpc.KVBlockingStub stub;

  private WarmupLoad(ManagedChannel channel) {
    stub = KVGrpc.newBlockingStub(channel);
  }

  private KVGrpc.KVBlockingStub kv() {
    return stub.withDeadlineAfter(DEADLINE_SECONDS, TimeUnit.SECONDS);
  }

  /**
   * Runs the workload, and throws on any unexpected response. The arguments are the number of
   * clients, the number of objects per client, the certificate directory, and a plaintext and a TLS
   * address for each server.
   */
  public static void main(String[] args) throws Exception {
    var certificates = new WarmupCertificates(Path.of(args[2]));
    List<ChannelCredentials> credentials =
        List.of(certificates.client(KeyType.RSA2048), certificates.client(KeyType.P256));
    int servers = (args.length - 3) / 2;
    List<ManagedChannel> channels = new ArrayList<>();
    for (int i = 0; i < CONNECTIONS; i++) {
      boolean plain = i < servers;
      String target = args[3 + 2 * (i % servers) + (plain ? 0 : 1)];
      channels.add(
          Grpc.newChannelBuilder(
                  target, plain ? InsecureChannelCredentials.create() : credentials.get(i % 2))
              .build());
      check(new WarmupLoad(channels.getLast()).kv().range(page(i)).getKvsCount() > 0);
    }
    // Only a few connections carry writes, as in a real cluster. Half of them use TLS.
    write(channels.subList(0, 2 * servers), Integer.parseInt(args[0]), Integer.parseInt(args[1]));
    WarmupCalls.run(channels.getFirst(), args[3], CALL_ROUNDS);
    WarmupCalls.finish(channels.getFirst());
    channels.forEach(ManagedChannel::shutdownNow);
  }

  /** Runs the clients, and waits until the watchers have received all resulting events. */
  private static void write(List<ManagedChannel> channels, int count, int objects)
      throws ExecutionException, InterruptedException {
    List<WarmupLoad> loads = channels.stream().map(WarmupLoad::new).toList();
    var events = new Semaphore(0);
    long newest = loads.getFirst().list();
    for (int i = 0; i < WATCHERS; i++) {
      WatchGrpc.newStub(channels.get(i % channels.size()))
          .watch(new EventCounter(events))
          .onNext(
              WatchRequest.newBuilder()
                  .setCreateRequest(
                      WatchCreateRequest.newBuilder()
                          .setKey(PREFIX)
                          .setRangeEnd(PREFIX_END)
                          .setStartRevision(newest - MISSED + 1)
                          .setProgressNotify(true)
                          .setPrevKv(true))
                  .build());
    }
    int changes = MISSED * WarmupObjects.TXN_PUTS;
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
    if (!events.tryAcquire(WATCHERS * changes, DEADLINE_SECONDS, TimeUnit.SECONDS)) {
      throw new IllegalStateException("the server lost events");
    }
  }

  /** Lists all objects page by page, and returns the revision of the list. */
  private long list() {
    RangeRequest.Builder request = page(0).toBuilder().setKey(PREFIX);
    while (true) {
      RangeResponse page = kv().range(request.build());
      if (request.getRevision() == 0) {
        request.setRevision(page.getHeader().getRevision());
      }
      if (!page.getMore()) {
        return request.getRevision();
      }
      request.setKey(page.getKvsList().getLast().getKey().concat(ByteString.copyFromUtf8("\0")));
    }
  }

  /** Runs one client's requests, and returns the number of changes that it made. */
  private int client(String name, int objects) {
    long startNanos = System.nanoTime();
    int round = 0;
    for (; round < objects && System.nanoTime() - startNanos < LOAD_MAX.toNanos(); round++) {
      ByteString key = PREFIX.concat(ByteString.copyFromUtf8(name + round));
      RequestOp put = RequestOp.newBuilder().setRequestPut(WarmupObjects.put(key, round)).build();
      // Alternate between transactions and plain puts, because clients other than kube-apiserver
      // write without a transaction.
      long created =
          round % 2 == 0
              ? change(key, 0, put)
              : kv().put(put.getRequestPut()).getHeader().getRevision();
      for (int get = 0; get < GETS; get++) {
        check(kv().range(RangeRequest.newBuilder().setKey(key).build()).getKvsCount() == 1);
      }
      long updated = change(key, change(key, created, put), put);
      if (round % LIST_ROUNDS == 0) {
        check(kv().range(page(round)).getKvsCount() > 0);
      }
      RequestOp delete =
          RequestOp.newBuilder()
              .setRequestDeleteRange(DeleteRangeRequest.newBuilder().setKey(key))
              .build();
      change(key, updated, delete);
    }
    return round * 4;
  }

  /** Returns a request for one page, starting at the stored object with the given number. */
  private static RangeRequest page(int first) {
    return RangeRequest.newBuilder()
        .setKey(WarmupObjects.stored(first))
        .setRangeEnd(PREFIX_END)
        .setLimit(PAGE)
        .build();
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

  /**
   * Counts watch events. If the stream closes early, the caller notices that events are missing.
   */
  private record EventCounter(Semaphore events) implements StreamObserver<WatchResponse> {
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
