package dev.rowan.server;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import dev.rowan.proto.etcdserverpb.AlarmRequest;
import dev.rowan.proto.etcdserverpb.AlarmRequest.AlarmAction;
import dev.rowan.proto.etcdserverpb.AlarmType;
import dev.rowan.proto.etcdserverpb.LeaseGrantRequest;
import dev.rowan.proto.etcdserverpb.LeaseKeepAliveRequest;
import dev.rowan.proto.etcdserverpb.LeaseRevokeRequest;
import dev.rowan.store.StoreInternals;
import dev.rowan.store.commit.SmallStore;
import dev.rowan.store.host.Host;
import dev.rowan.store.host.MemoryBudget;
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

  /** The number of keys that one commit deletes when the index has filled its budget. */
  private static final int PART_KEYS = 2_000;

  /** Treats leases as expired two hours early. */
  private static final Command.ExpireLeases EXPIRE =
      new Command.ExpireLeases(1, Duration.ofHours(-2));

  @TempDir Path directory;

  private LocalServer start(long responseBytes) throws Exception {
    var memory = new MemoryBudget(1 << 20, 8 << 20, responseBytes, 1 << 20, 64 << 10);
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
    try (LocalServer server = start(8 << 20)) {
      long revision = attach(server, 3 * PART_KEYS);

      assertThat(submit(server, EXPIRE).join()).isOne();

      assertThat(keys(server)).isZero();
      assertThat(server.store().view().revision()).isEqualTo(revision + 1);
    }
  }

  @Test
  void leaseThatExceedsTheFreeMemoryExpiresInParts() throws Exception {
    try (LocalServer server = start(1 << 20)) {
      long revision = attach(server, 3 * PART_KEYS);

      assertThat(submit(server, EXPIRE).join()).isZero();

      assertThat(renew(server)).isZero();
      await().until(() -> keys(server) == 0);
      assertThat(server.store().view().revision()).isEqualTo(revision + 3);
    }
  }

  @Test
  void partlyDeletedLeaseCannotBeRenewedAfterRestart() throws Exception {
    try (LocalServer server = start(1 << 20)) {
      var _ = attach(server, 4 * PART_KEYS);
      var _ = submit(server, EXPIRE);
      var _ = submit(server, alarm(AlarmAction.ACTIVATE)).join();
    }

    try (LocalServer server = start(1 << 20)) {
      assertThat(keys(server)).isBetween(1L, 3L * PART_KEYS);
      assertThat(renew(server)).isZero();

      var _ = submit(server, alarm(AlarmAction.DEACTIVATE)).join();

      await().until(() -> keys(server) == 0);
    }
  }

  @Test
  void partlyDeletedLeaseContinuesInPartsAlthoughTheRestWouldFit() throws Exception {
    long revision;
    try (LocalServer server = start(1 << 20)) {
      revision = attach(server, 4 * PART_KEYS);
      var _ = submit(server, EXPIRE);
      var _ = submit(server, alarm(AlarmAction.ACTIVATE)).join();
    }

    try (LocalServer server = start(64 << 20)) {
      var _ = submit(server, alarm(AlarmAction.DEACTIVATE)).join();

      await().until(() -> keys(server) == 0);
      assertThat(server.store().view().revision()).isEqualTo(revision + 4);
    }
  }

  @Test
  void putWithPartlyDeletedLeaseIsRefused() throws Exception {
    try (LocalServer server = start(1 << 20)) {
      var _ = attach(server, 4 * PART_KEYS);
      var _ = submit(server, EXPIRE);

      var put = new Command.Put(SmallStore.request("k0", "").setLease(LEASE).build());

      assertThatThrownBy(submit(server, put)::join).hasMessageContaining("lease not found");
    }
  }

  @Test
  void revocationOfPartlyDeletedLeaseIsRefusedAndItsExpiryContinues() throws Exception {
    try (LocalServer server = start(1 << 20)) {
      long revision = attach(server, 4 * PART_KEYS);
      var _ = submit(server, EXPIRE);

      assertThatThrownBy(revoke(server)::join).hasMessageContaining("lease not found");

      await().until(() -> keys(server) == 0);
      assertThat(server.store().view().revision()).isEqualTo(revision + 4);
    }
  }

  @Test
  void revocationByClientUsesOneRevisionAlthoughAnExpiryWouldUseSeveral() throws Exception {
    try (LocalServer server = start(1 << 20)) {
      long revision = attach(server, 3 * PART_KEYS);

      var _ = revoke(server).join();

      assertThat(keys(server)).isZero();
      assertThat(server.store().view().revision()).isEqualTo(revision + 1);
    }
  }
}
