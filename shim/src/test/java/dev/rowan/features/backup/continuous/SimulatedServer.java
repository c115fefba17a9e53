package dev.rowan.features.backup.continuous;

import dev.rowan.base.command.CommandException;
import dev.rowan.base.command.Progress;
import dev.rowan.base.etcd.StartException;
import dev.rowan.base.memory.MemoryPool;
import dev.rowan.dialects.LogException;
import dev.rowan.dialects.endpoint.Endpoint;
import dev.rowan.features.backup.archive.Archive;
import dev.rowan.features.backup.archive.ArchiveConfig;
import dev.rowan.features.backup.archive.ArchiveKeys;
import dev.rowan.features.backup.archive.ArchiveRestore;
import dev.rowan.features.backup.bucket.Bucket;
import dev.rowan.features.backup.bucket.BucketConfig;
import dev.rowan.features.backup.snapshot.RevisionBump;
import dev.rowan.proto.etcdserverpb.CompactionRequest;
import dev.rowan.proto.etcdserverpb.LeaseGrantRequest;
import dev.rowan.proto.rowanpb.BackupState;
import dev.rowan.proto.rowanpb.Moment;
import dev.rowan.server.LocalServer;
import dev.rowan.store.Store;
import dev.rowan.store.commit.SmallStore;
import dev.rowan.store.host.Host;
import dev.rowan.store.request.Command;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.atomic.AtomicLong;

/**
 * A complete server in a {@link SimulatedBackup}. The scenario calls the backup's steps directly,
 * so that days can pass instantly. A server that simulates a shared database has two archivers, one
 * of which is the leader.
 */
final class SimulatedServer {

  static final Duration INTERVAL = Duration.ofSeconds(10);

  /** A key with a lease, like the one that kube-apiserver writes. The checks ignore this key. */
  static final String LEASED = "leased";

  private static final Duration LEASE_TTL = Duration.ofHours(1);

  /** The environment that all servers of a scenario share. Not thread-safe. */
  static final class World {
    final SimulatedBucket bucket = new SimulatedBucket();
    long millis;
    Duration clockError = Duration.ZERO;
    ArchiveKeys keys = ArchiveKeys.NONE;
    Duration retention = Duration.ofDays(2);
    boolean shared;
    int boots;
    long leases;

    Instant now() {
      return Instant.parse("2026-01-01T00:00:00Z").plusMillis(millis).plus(clockError);
    }

    Archive archive(Bucket through) {
      return new Archive(through, keys, "archive");
    }

    BackupConfig config(Endpoint disk) {
      var archive = new ArchiveConfig(new BucketConfig.Directory(Path.of("/archive")), keys);
      return new BackupConfig(archive, INTERVAL, retention, disk.spoolDirectory(), false);
    }

    Clocks clocks() {
      return new Clocks(this::now, () -> millis);
    }
  }

  /** Runs one attempt of {@code --restore-if-empty}, and returns whether the server may start. */
  interface RestoreAttempt {
    boolean attempt() throws StartException, LogException;
  }

  final Endpoint.Sqlite disk;
  final Store store;
  final FaultyBucket link;
  private final LocalServer server;
  private final World world;
  private final List<Archiver> instances = new ArrayList<>();
  private int leader;

  /**
   * An offset that is added to the store's clock, so that leases expire only when the scenario
   * chooses.
   */
  private final AtomicLong skippedNanos = new AtomicLong();

  SimulatedServer(World world, Endpoint.Sqlite disk) throws Exception {
    this.world = world;
    this.disk = disk;
    Host host =
        Host.of(MemoryPool.ofProcess(), _ -> {})
            .withClock(() -> System.nanoTime() + skippedNanos.get());
    server =
        LocalServer.single(
            List.of("--data-dir=" + disk.spoolDirectory(), "--unsafe-no-fsync"), host);
    store = server.store();
    link = new FaultyBucket(world.bucket);
    for (int i = 0; i < (world.shared ? 2 : 1); i++) {
      instances.add(instance(i));
    }
    run(new Command.BeginTerm(store.identity().term()));
  }

  private Archiver instance(int number) {
    long place = world.shared ? 0 : Objects.hash(disk, world.boots);
    WriterRole role = new WriterRole(() -> leader == number, world.shared, place);
    return new Archiver(
        store, world.archive(link), world.config(disk), world.clocks(), role, () -> {});
  }

  static RestoreAttempt restoring(World world, Endpoint disk) {
    var restore =
        new EmptyStoreRestore(
            world.config(disk), () -> world.archive(world.bucket), world.clocks(), () -> false);
    return () -> restore.attempt(disk);
  }

  static void restore(World world, Endpoint disk, Moment at)
      throws IOException, LogException, CommandException {
    var plan = new ArchiveRestore.Plan((_, _) -> RevisionBump.NONE, false, "");
    var target = new ArchiveRestore.Target(disk, null);
    var _ = ArchiveRestore.restore(world.archive(world.bucket), at, plan, target, Progress.IGNORED);
  }

  void tick() {
    for (Archiver instance : instances) {
      var _ = instance.archiveChanges();
      instance.maintainGenerations();
      instance.beat();
    }
  }

  /**
   * Makes the next instance the leader, optionally after crashing and restarting the current
   * leader.
   */
  void changeLeader(boolean crash) {
    int before = leader;
    leader = (leader + 1) % instances.size();
    if (crash && before != leader) {
      instances.set(before, instance(before)).end();
    }
  }

  /** Revokes the leadership of a shared store's leader for the duration of one heartbeat. */
  void loseAndRegainLeadership() {
    if (world.shared) {
      int before = leader;
      leader = -1;
      instances.get(before).beat();
      leader = before;
    }
  }

  BackupState state() {
    return instances.get(leader).status().state();
  }

  String errors() {
    return BackupErrors.of(instances.get(leader).status()).toString();
  }

  void run(Command<?> command) {
    var _ = SmallStore.await(store.submit(command));
  }

  long revision() {
    return store.view().revision();
  }

  void put(String key, String value) {
    run(new Command.Put(SmallStore.request(key, value).build()));
  }

  void putLeased() {
    long lease = ++world.leases;
    run(
        new Command.LeaseGrant(
            LeaseGrantRequest.newBuilder().setID(lease).setTTL(LEASE_TTL.toSeconds()).build()));
    run(new Command.Put(SmallStore.request(LEASED, "").setLease(lease).build()));
  }

  /** Expires all leases, so that the store deletes the leased key without a client request. */
  void expireLeases() {
    // Run lease expiry twice. The first round only starts the timers of the leases that were loaded
    // from the store's file.
    for (int i = 0; i < 2; i++) {
      run(new Command.ExpireLeases(Integer.MAX_VALUE, Duration.ZERO));
      skippedNanos.addAndGet(LEASE_TTL.multipliedBy(2).toNanos());
    }
    run(new Command.ExpireLeases(Integer.MAX_VALUE, Duration.ZERO));
  }

  void compact() {
    if (revision() > store.view().compactRevision()) {
      run(new Command.Compact(CompactionRequest.newBuilder().setRevision(revision()).build()));
    }
  }

  void stop(boolean crash) {
    for (Archiver instance : instances) {
      var _ = crash || instance.finish();
      instance.end();
    }
    instances.clear();
    server.close();
  }
}
