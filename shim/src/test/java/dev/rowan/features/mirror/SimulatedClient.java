package dev.rowan.features.mirror;

import com.google.protobuf.ByteString;
import dev.rowan.base.etcd.EtcdError;
import dev.rowan.features.mirror.source.SourceClient;
import dev.rowan.proto.etcdserverpb.DeleteRangeRequest;
import dev.rowan.proto.etcdserverpb.KVGrpc;
import dev.rowan.proto.etcdserverpb.LeaseGrantRequest;
import dev.rowan.proto.etcdserverpb.LeaseGrpc;
import dev.rowan.proto.etcdserverpb.LeaseRevokeRequest;
import dev.rowan.proto.etcdserverpb.PutRequest;
import dev.rowan.proto.etcdserverpb.RangeRequest;
import dev.rowan.proto.etcdserverpb.ResponseHeader;
import dev.rowan.proto.etcdserverpb.TxnRequest;
import dev.rowan.store.commit.SmallStore;
import io.grpc.Channel;
import io.grpc.StatusRuntimeException;
import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;

/**
 * A client that sends writes, reads and lease requests to random servers, one call at a time, and
 * records the responses.
 */
final class SimulatedClient implements Runnable {
  /** The lease TTLs. Short leases expire during a simulation run, and long leases outlive it. */
  static final long SHORT_TTL_SECONDS = 1;

  private static final long LONG_TTL_SECONDS = 3600;
  private static final int KEYS = 12;

  private final SimulatedTakeover simulation;
  private final TakeoverPromises promises;
  private final SplittableRandom random;
  private final List<Long> leases = new ArrayList<>();
  private long nextId;

  SimulatedClient(SimulatedTakeover simulation, SplittableRandom random, int number) {
    this.simulation = simulation;
    this.promises = simulation.promises;
    this.random = random;
    nextId = number * 1_000_000L;
  }

  @Override
  public void run() {
    while (!simulation.ended) {
      boolean direct = random.nextInt(4) == 0;
      InProcessServer server = direct ? simulation.source() : simulation.anyInstance(random).served;
      if (direct && !simulation.directCalls.readLock().tryLock()) {
        continue;
      }
      try {
        call(server.client, direct);
      } catch (StatusRuntimeException e) {
        if (simulation.faultFree
            && !promises.mayFail
            && !direct
            && !SourceClient.is(e, EtcdError.LEASE_NOT_FOUND)) {
          promises.broken("a request failed without a fault: " + e.getStatus());
        }
      } finally {
        if (direct) {
          simulation.directCalls.readLock().unlock();
        }
      }
      Faults.delay(random, 8);
    }
  }

  private void call(Channel server, boolean direct) {
    var kv = KVGrpc.newBlockingStub(server);
    ByteString value = ByteString.copyFromUtf8(++nextId + "-".repeat(random.nextInt(250)));
    switch (random.nextInt(12)) {
      case 0, 1 -> read(kv, direct);
      case 2 -> {
        var _ =
            kv.deleteRange(
                DeleteRangeRequest.newBuilder().setKey(key()).setRangeEnd(key()).build());
      }
      case 3 -> {
        TxnRequest.Builder txn = TxnRequest.newBuilder();
        for (String key : List.of("x", "y", "z")) {
          txn.addSuccess(SmallStore.op(SmallStore.request(key, value.toStringUtf8())));
        }
        acknowledged(kv.txn(txn.build()).getHeader(), value, direct);
      }
      case 4 -> grant(server, direct);
      case 5 -> revoke(server);
      default -> {
        long lease =
            leases.isEmpty() || random.nextBoolean()
                ? 0
                : leases.get(random.nextInt(leases.size()));
        PutRequest put =
            PutRequest.newBuilder().setKey(key()).setValue(value).setLease(lease).build();
        acknowledged(kv.put(put).getHeader(), value, direct);
      }
    }
  }

  private ByteString key() {
    return ByteString.copyFromUtf8("k" + (char) ('a' + random.nextInt(KEYS)));
  }

  private void acknowledged(ResponseHeader header, ByteString value, boolean direct) {
    promises.acknowledged(new TakeoverPromises.Ack(header.getRevision(), value, direct));
  }

  /**
   * Reads a key, and checks that the result isn't stale. Only reads through the mirror are checked,
   * because a fenced source serves stale reads.
   */
  private void read(KVGrpc.KVBlockingStub kv, boolean direct) {
    long newest = promises.newest.get();
    long newestOfMirror = promises.newestOfMirror.get();
    long read = kv.range(RangeRequest.newBuilder().setKey(key()).build()).getHeader().getRevision();
    long wanted = simulation.sourceLost ? newestOfMirror : newest;
    if (!direct && read < wanted) {
      promises.broken("a read saw revision %s after %s was acknowledged".formatted(read, wanted));
    }
  }

  private void grant(Channel server, boolean direct) {
    long id = nextId;
    long ttlSeconds = random.nextInt(4) == 0 ? SHORT_TTL_SECONDS : LONG_TTL_SECONDS + id % 100;
    var request = LeaseGrantRequest.newBuilder().setID(id).setTTL(ttlSeconds).build();
    var _ = LeaseGrpc.newBlockingStub(server).leaseGrant(request);
    leases.add(id);
    if (ttlSeconds != SHORT_TTL_SECONDS && !(direct && simulation.losesSource)) {
      promises.leases.put(id, ttlSeconds);
    }
  }

  private void revoke(Channel server) {
    if (leases.size() < 3) {
      return;
    }
    long id = leases.remove(random.nextInt(leases.size()));
    promises.leases.remove(id);
    var request = LeaseRevokeRequest.newBuilder().setID(id).build();
    var _ = LeaseGrpc.newBlockingStub(server).leaseRevoke(request);
    if (!simulation.losesSource) {
      promises.leases.put(id, 0L);
    }
  }
}
