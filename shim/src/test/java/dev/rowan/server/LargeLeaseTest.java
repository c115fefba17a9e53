package dev.rowan.server;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import com.google.protobuf.ByteString;
import dev.rowan.base.etcd.KeyRange;
import dev.rowan.base.memory.Account;
import dev.rowan.base.memory.MemoryPool;
import dev.rowan.base.memory.Pools;
import dev.rowan.proto.etcdserverpb.AlarmRequest;
import dev.rowan.proto.etcdserverpb.AlarmRequest.AlarmAction;
import dev.rowan.proto.etcdserverpb.AlarmType;
import dev.rowan.proto.etcdserverpb.LeaseGrantRequest;
import dev.rowan.proto.etcdserverpb.LeaseKeepAliveRequest;
import dev.rowan.proto.etcdserverpb.LeaseRevokeRequest;
import dev.rowan.proto.etcdserverpb.TxnRequest;
import dev.rowan.store.StoreInternals;
import dev.rowan.store.commit.SmallStore;
import dev.rowan.store.host.Host;
import dev.rowan.store.request.Command;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests the expiry of a lease that has more keys than one commit can delete in the free memory. */
final class LargeLeaseTest {
  private static final long LEASE = 7;

  /**
   * The number of keys that one commit deletes with the smallest minimum of a batch, rounded down.
   */
  private static final int PART_KEYS = 4_000;

  /** Treats leases as expired two hours early. */
  private static final Command.ExpireLeases EXPIRE =
      new Command.ExpireLeases(1, Duration.ofHours(-2));

  @TempDir Path directory;

  private LocalServer start(boolean scarce) throws Exception {
    MemoryPool memory = Pools.of(48, 24);
    memory.add(Account.CONNECTIONS, scarce ? 48 << 20 : 0);
    return LocalServer.single(
        List.of("--data-dir=" + directory, "--unsafe-no-fsync"), Host.of(memory, _ -> {}));
  }

  private static <R> CompletableFuture<R> submit(LocalServer server, Command<R> command) {
    return StoreInternals.sequencer(server.store()).submit(command);
  }

  /** Grants the lease, attaches keys to it, and returns the store's revision. */
  private static long attach(LocalServer server, int keys) {
    var grant = LeaseGrantRequest.newBuilder().setID(LEASE).setTTL(3600).build();
    var _ = submit(server, new Command.LeaseGrant(grant)).join();
    for (int thousand = 0; thousand < keys / 1_000; thousand++) {
      IntStream.range(1_000 * thousand, 1_000 * (thousand + 1))
          .mapToObj(i -> SmallStore.request("k" + i, "").setLease(LEASE).build())
          .map(put -> submit(server, new Command.Put(put)))
          .toList()
          .forEach(CompletableFuture::join);
    }
    return server.store().view().revision();
  }

  /** Returns a change of the CORRUPT alarm, which suspends the expiry of leases. */
  private static Command.Alarm alarm(AlarmAction action) {
    return new Command.Alarm(
        AlarmRequest.newBuilder()
            .setMemberID(1)
            .setAlarm(AlarmType.CORRUPT)
            .setAction(action)
            .build());
  }

  private static long renew(LocalServer server) {
    var renewal = LeaseKeepAliveRequest.newBuilder().setID(LEASE).build();
    return submit(server, new Command.LeaseKeepAlive(renewal)).join().getTTL();
  }

  private static CompletableFuture<?> revoke(LocalServer server) {
    var revocation = LeaseRevokeRequest.newBuilder().setID(LEASE).build();
    return submit(server, new Command.LeaseRevoke(revocation));
  }

  private static long keys(LocalServer server) {
    return server.store().view().liveRows().count();
  }

  @Test
  void leaseThatFitsInTheFreeMemoryExpiresInOneRevision() throws Exception {
    try (LocalServer server = start(false)) {
      long revision = attach(server, 3 * PART_KEYS);

      assertThat(submit(server, EXPIRE).join()).isOne();

      assertThat(keys(server)).isZero();
      assertThat(server.store().view().revision()).isEqualTo(revision + 1);
    }
  }

  @Test
  void leaseThatExceedsTheFreeMemoryExpiresInParts() throws Exception {
    try (LocalServer server = start(true)) {
      long revision = attach(server, 3 * PART_KEYS);

      assertThat(submit(server, EXPIRE).join()).isZero();

      assertThat(renew(server)).isZero();
      await().until(() -> keys(server) == 0);
      assertThat(server.store().view().revision()).isEqualTo(revision + 3);
    }
  }

  @Test
  void partlyDeletedLeaseCannotBeRenewedAfterRestart() throws Exception {
    try (LocalServer server = start(true)) {
      var _ = attach(server, 4 * PART_KEYS);
      var _ = submit(server, EXPIRE);
      var _ = submit(server, alarm(AlarmAction.ACTIVATE)).join();
    }

    try (LocalServer server = start(true)) {
      assertThat(keys(server)).isBetween(1L, 3L * PART_KEYS);
      assertThat(renew(server)).isZero();

      var _ = submit(server, alarm(AlarmAction.DEACTIVATE)).join();

      await().until(() -> keys(server) == 0);
    }
  }

  @Test
  void partlyDeletedLeaseContinuesInPartsAlthoughTheRestWouldFit() throws Exception {
    long revision;
    try (LocalServer server = start(true)) {
      revision = attach(server, 4 * PART_KEYS);
      var _ = submit(server, EXPIRE);
      var _ = submit(server, alarm(AlarmAction.ACTIVATE)).join();
    }

    try (LocalServer server = start(false)) {
      var _ = submit(server, alarm(AlarmAction.DEACTIVATE)).join();

      await().until(() -> keys(server) == 0);
      assertThat(server.store().view().revision()).isEqualTo(revision + 3);
    }
  }

  @Test
  void putWithPartlyDeletedLeaseIsRefused() throws Exception {
    try (LocalServer server = start(true)) {
      var _ = attach(server, 4 * PART_KEYS);
      var _ = submit(server, EXPIRE);

      var put = new Command.Put(SmallStore.request("k0", "").setLease(LEASE).build());

      assertThatThrownBy(submit(server, put)::join).hasMessageContaining("lease not found");
    }
  }

  @Test
  void revocationOfPartlyDeletedLeaseIsRefusedAndItsExpiryContinues() throws Exception {
    try (LocalServer server = start(true)) {
      long revision = attach(server, 4 * PART_KEYS);
      var _ = submit(server, EXPIRE);

      assertThatThrownBy(revoke(server)::join).hasMessageContaining("lease not found");

      await().until(() -> keys(server) == 0);
      assertThat(server.store().view().revision()).isEqualTo(revision + 4);
    }
  }

  @Test
  void revocationThatExceedsTheFreeMemoryIsRefusedInsteadOfSplit() throws Exception {
    try (LocalServer server = start(true)) {
      var _ = attach(server, 3 * PART_KEYS);

      assertThatThrownBy(revoke(server)::join).hasMessageContaining("request is too large");

      assertThat(keys(server)).isEqualTo(3 * PART_KEYS);
    }
  }

  @Test
  void deletionsOfOneTransactionArePricedTogether() throws Exception {
    try (LocalServer server = start(true)) {
      var _ = attach(server, 2 * PART_KEYS);
      TxnRequest.Builder txn = TxnRequest.newBuilder();
      for (int digit = 0; digit <= 9; digit++) {
        ByteString prefix = ByteString.copyFromUtf8("k" + digit);
        txn.addSuccessBuilder()
            .getRequestDeleteRangeBuilder()
            .setKey(prefix)
            .setRangeEnd(KeyRange.endOf(prefix));
      }

      assertThatThrownBy(submit(server, new Command.Txn(txn.build()))::join)
          .hasMessageContaining("request is too large");

      assertThat(keys(server)).isEqualTo(2 * PART_KEYS);
    }
  }

  @Test
  void leasesThatExpireTogetherAreRevokedInCommitsThatFitInMemory() throws Exception {
    try (LocalServer server = start(true)) {
      for (long lease = 1; lease <= 4; lease++) {
        var grant = LeaseGrantRequest.newBuilder().setID(lease).setTTL(3600).build();
        var _ = submit(server, new Command.LeaseGrant(grant)).join();
        for (int i = 0; i < PART_KEYS / 2; i++) {
          var _ =
              submit(
                      server,
                      new Command.Put(
                          SmallStore.request(lease + "/" + i, "").setLease(lease).build()))
                  .join();
        }
      }

      assertThat(submit(server, new Command.ExpireLeases(500, Duration.ofHours(-2))).join())
          .isEqualTo(2);
      assertThat(keys(server)).isEqualTo(PART_KEYS);
    }
  }
}
