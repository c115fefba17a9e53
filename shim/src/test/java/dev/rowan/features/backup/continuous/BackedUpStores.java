package dev.rowan.features.backup.continuous;

import static org.awaitility.Awaitility.await;

import com.google.protobuf.ByteString;
import dev.rowan.base.command.CommandException;
import dev.rowan.base.command.Progress;
import dev.rowan.base.etcd.StartException;
import dev.rowan.base.memory.MemoryPool;
import dev.rowan.dialects.LogException;
import dev.rowan.dialects.LogRow;
import dev.rowan.dialects.MetaRow;
import dev.rowan.dialects.MetaRows;
import dev.rowan.dialects.RevisionLog;
import dev.rowan.dialects.RowId;
import dev.rowan.dialects.endpoint.Endpoint;
import dev.rowan.features.backup.archive.Archive;
import dev.rowan.features.backup.archive.ArchiveConfig;
import dev.rowan.features.backup.archive.ArchiveKeys;
import dev.rowan.features.backup.archive.ArchiveRestore;
import dev.rowan.features.backup.archive.Generation;
import dev.rowan.features.backup.bucket.BucketConfig;
import dev.rowan.features.backup.snapshot.RevisionBump;
import dev.rowan.proto.etcdserverpb.CompactionRequest;
import dev.rowan.proto.etcdserverpb.DeleteRangeRequest;
import dev.rowan.proto.etcdserverpb.LeaseGrantRequest;
import dev.rowan.proto.etcdserverpb.LeaseRevokeRequest;
import dev.rowan.proto.rowanpb.Moment;
import dev.rowan.store.Store;
import dev.rowan.store.StoreConfig;
import dev.rowan.store.StoreInternals;
import dev.rowan.store.commit.SmallStore;
import dev.rowan.store.host.Host;
import dev.rowan.store.index.IndexLoader;
import dev.rowan.store.index.KeyIndexView;
import dev.rowan.store.model.LeaseRows;
import dev.rowan.store.request.Command;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Function;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.io.TempDir;

/**
 * The base class for tests whose stores share one archive and a manual clock. The tests call the
 * archiver's steps directly.
 */
abstract class BackedUpStores {
  static final Duration INTERVAL = Duration.ofSeconds(10);
  static final Duration RETENTION = Duration.ofDays(7);

  @TempDir Path directory;
  volatile Instant now = Instant.parse("2026-01-01T00:00:00Z");
  final AtomicLong monotonic = new AtomicLong();
  final Clocks clocks = new Clocks(() -> now, monotonic::get);
  ArchiveKeys keys = ArchiveKeys.NONE;
  StoreConfig storeConfig = StoreConfig.DEFAULTS;
  Function<Endpoint, WriterRole> roles = disk -> new WriterRole(() -> true, false, disk.hashCode());

  private final List<Machine> machines = new ArrayList<>();
  private int restores;

  @AfterEach
  void killAll() {
    machines.forEach(Machine::kill);
  }

  Path root() {
    return directory.resolve("archive");
  }

  ArchiveConfig archive() {
    return new ArchiveConfig(new BucketConfig.Directory(root()), keys);
  }

  Endpoint.Sqlite disk(String name) {
    return new Endpoint.Sqlite(directory.resolve(name).resolve("rowan.db"));
  }

  void advanceClock(Duration time) {
    now = now.plus(time);
    monotonic.addAndGet(time.toMillis());
  }

  BackupConfig config(Endpoint disk) {
    return new BackupConfig(archive(), INTERVAL, RETENTION, disk.spoolDirectory(), false);
  }

  /**
   * Retries {@code --restore-if-empty} for up to a minute of simulated time, and returns whether
   * the server may start.
   */
  boolean restoreIfEmpty(String disk) throws StartException, LogException {
    var restore = new EmptyStoreRestore(config(disk(disk)), archive()::open, clocks, () -> false);
    for (int i = 0; i < 6; i++) {
      if (restore.attempt(disk(disk))) {
        return true;
      }
      advanceClock(INTERVAL);
    }
    return false;
  }

  /** Opens a store on a disk, without running any step of its archiver. */
  Machine open(String disk) throws LogException {
    Machine machine = new Machine(disk(disk));
    machines.add(machine);
    return machine;
  }

  /** Opens a store, and runs its archiver once so that it starts a generation. */
  Machine start(String disk) throws LogException {
    Machine machine = open(disk);
    machine.tick();
    return machine;
  }

  /**
   * Opens a store that replaces the archive's previous writer, which used another disk. Runs the
   * store's archiver until the previous writer's heartbeat has timed out.
   */
  Machine startAsSuccessor(String disk) throws LogException {
    Machine machine = open(disk);
    machine.tick(4);
    return machine;
  }

  /** Copies the disk of a stopped store. */
  void copyDisk(String from, String to) throws IOException {
    Files.createDirectories(directory.resolve(to));
    Files.copy(disk(from).file(), disk(to).file());
  }

  /** Returns the sorted names of the archive's files that match the pattern. */
  List<String> objects(String pattern) throws IOException {
    try (Stream<Path> files = Files.walk(root())) {
      return files
          .filter(Files::isRegularFile)
          .map(file -> root().relativize(file).toString())
          .filter(name -> name.matches(pattern))
          .sorted()
          .toList();
    }
  }

  List<String> segments() throws IOException {
    return objects(".*/\\d{8}-.*");
  }

  /**
   * Returns the numbers of the generations that have a "ready" object, which marks their snapshot
   * as complete.
   */
  List<Long> generations() throws IOException {
    return objects(".*/ready").stream().map(Generation::number).toList();
  }

  static Moment revision(long revision) {
    return Moment.newBuilder().setRevision(revision).build();
  }

  static Moment time(Instant time) {
    return Moment.newBuilder().setTimeMs(time.toEpochMilli()).build();
  }

  void restoreInto(String disk, @Nullable Moment at) throws CommandException {
    var target = new ArchiveRestore.Target(disk(disk), null);
    var _ = ArchiveRestore.restore(archive(), at, RevisionBump.NONE, target, Progress.IGNORED);
  }

  /**
   * Restores the archive into a new store as of the given point in time, and returns that store's
   * content.
   */
  Content restored(@Nullable Moment at) throws CommandException, LogException {
    String disk = "restored" + restores++;
    restoreInto(disk, at);
    return content(disk);
  }

  Content content(String disk) throws LogException {
    try (RevisionLog log = disk(disk).openExisting()) {
      return Content.of(log);
    }
  }

  /** The live keys and the leases of a store. */
  record Content(long revision, Map<String, LogRow> keys, List<MetaRow> leases) {
    LogRow row(String key) {
      return Objects.requireNonNull(keys.get(key), key);
    }

    static Content of(RevisionLog log) throws LogException {
      KeyIndexView view = IndexLoader.load(log).view();
      List<Long> ids = new ArrayList<>();
      view.forEachLive(new byte[0], null, (_, id) -> ids.add(id));
      Map<String, LogRow> keys = new TreeMap<>();
      for (LogRow row : log.rows(ids.stream().mapToLong(id -> id).toArray())) {
        keys.put(row.key().toStringUtf8(), row);
      }
      List<MetaRow> leases =
          MetaRows.read(log).all().stream()
              .filter(row -> row.bucket().equals(LeaseRows.BUCKET))
              .toList();
      return new Content(view.revision(), keys, leases);
    }
  }

  /** One run of a server, from startup until it is killed. */
  final class Machine {
    static final long LEASE_SECONDS = 900;

    /** How far the store's clock has been advanced. */
    private final AtomicLong nanos = new AtomicLong();

    final Store store;
    final FaultyBucket bucket = new FaultyBucket(archive().bucket().open());
    final Archiver archiver;
    private boolean killed;

    private Machine(Endpoint disk) throws LogException {
      store =
          Store.open(
              disk.open(true),
              storeConfig,
              Host.of(MemoryPool.ofProcess(), _ -> {})
                  .withClock(() -> System.nanoTime() + nanos.get()));

      var archive = new Archive(bucket, keys, archive().toString());
      archiver = new Archiver(store, archive, config(disk), clocks, roles.apply(disk), () -> {});
      run(new Command.BeginTerm(store.identity().term()));
    }

    /** Advances the clock by one backup interval, and runs every step of the archiver. */
    void tick() {
      advanceClock(INTERVAL);
      var _ = archiver.archiveChanges();
      archiver.maintainGenerations();
      archiver.beat();
    }

    void tick(int times) {
      for (int i = 0; i < times; i++) {
        tick();
      }
    }

    @Nullable String error(BackupTask task) {
      return archiver.status().error(task);
    }

    void run(Command<?> command) {
      var _ = SmallStore.await(store.submit(command));
    }

    long revision() {
      return store.view().revision();
    }

    void put(String key, String value) {
      put(key, value, 0);
    }

    void put(String key, String value, long lease) {
      run(new Command.Put(SmallStore.request(key, value).setLease(lease).build()));
    }

    void delete(String key) {
      var request = DeleteRangeRequest.newBuilder().setKey(ByteString.copyFromUtf8(key));
      run(new Command.DeleteRange(request.build()));
    }

    void grant(long lease) {
      grant(lease, LEASE_SECONDS);
    }

    void grant(long lease, long seconds) {
      run(
          new Command.LeaseGrant(
              LeaseGrantRequest.newBuilder().setID(lease).setTTL(seconds).build()));
    }

    /** Advances the store's clock until a lease expires. */
    void expireLeases() {
      long before = revision();
      await()
          .pollInterval(Duration.ofMillis(1))
          .ignoreExceptions()
          .until(() -> {
            nanos.addAndGet(Duration.ofSeconds(LEASE_SECONDS / 3).toNanos());
            run(new Command.ExpireLeases(1, Duration.ZERO));
            return revision() > before;
          });
    }

    void revoke(long lease) {
      run(new Command.LeaseRevoke(LeaseRevokeRequest.newBuilder().setID(lease).build()));
    }

    void compact() {
      if (revision() > store.view().compactRevision()) {
        run(new Command.Compact(CompactionRequest.newBuilder().setRevision(revision()).build()));
      }
    }

    boolean has(long revision) throws LogException {
      return StoreInternals.log(store).rows(new long[] {RowId.of(revision, 0)}).getFirst() != null;
    }

    Content content() throws LogException {
      return Content.of(StoreInternals.log(store));
    }

    /** Stops the server without a final upload. */
    void kill() {
      if (!killed) {
        killed = true;
        archiver.end();
        store.close();
      }
    }
  }
}
