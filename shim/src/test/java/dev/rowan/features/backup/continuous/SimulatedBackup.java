package dev.rowan.features.backup.continuous;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import dev.rowan.dialects.endpoint.Endpoint;
import dev.rowan.features.backup.archive.Archive;
import dev.rowan.features.backup.archive.ArchiveKeys;
import dev.rowan.features.backup.continuous.SimulatedServer.RestoreAttempt;
import dev.rowan.features.backup.continuous.SimulatedServer.World;
import dev.rowan.proto.etcdserverpb.DeleteRangeRequest;
import dev.rowan.proto.rowanpb.Moment;
import dev.rowan.store.request.Command;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.Statement;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Base64;
import java.util.List;
import java.util.Objects;
import java.util.Random;
import org.jspecify.annotations.Nullable;

/**
 * One randomly generated scenario with a store, its archive and an operator. {@link BackupPromises}
 * checks every step. After each fault is over, the backup must recover without operator
 * intervention.
 */
final class SimulatedBackup {

  private static final int EPISODES = 4;
  private static final String DATA = ".*/(snapshot|\\d{8}-.*)";

  private final Random random;
  private final Path directory;
  private final boolean leases;
  private final World world = new World();
  private final BackupPromises promises;
  private final List<String> steps = new ArrayList<>();
  private final List<String> keyLines = new ArrayList<>();

  /** The store that clients use, or null while it is down. */
  private @Nullable SimulatedServer main;

  /** A second store that was started with the same flags. */
  private @Nullable SimulatedServer other;

  private int disks;

  private SimulatedBackup(long seed, Path directory) {
    this.random = new Random(new Random(seed).nextLong());
    this.directory = directory;
    leases = seed % 2 == 0;
    promises = new BackupPromises(world, directory);
  }

  static void run(long seed, Path directory) throws Exception {
    SimulatedBackup backup = new SimulatedBackup(seed, Files.createDirectories(directory));
    try {
      backup.run();
    } catch (AssertionError | Exception e) {
      String errors = backup.main == null ? "" : backup.main.errors();
      throw new AssertionError("history %s: %s %s%n%s".formatted(seed, backup.steps, errors, e), e);
    } finally {
      backup.stopOther();
      backup.stop(true);
    }
  }

  private void run() throws Exception {
    world.shared = random.nextInt(3) == 0;
    if (random.nextBoolean()) {
      addKey();
    }
    start(newDisk());
    settle();
    for (int i = 0; i < EPISODES; i++) {
      work();
      episode();
      settle();
    }
  }

  private void episode() throws Exception {
    switch (random.nextInt(19)) {
      case 0 -> restart();
      case 1 -> loseDisk();
      case 2 -> changeLeader();
      case 3, 4 -> startClone();
      case 5 -> startCopy();
      case 6 -> restoreEarlier();
      case 7 -> changeKey();
      case 8, 9 -> jumpClock();
      case 10 -> failCalls();
      case 11 -> loseObjects();
      case 12 -> damageObject();
      case 13 -> passDays();
      case 14 -> unmount();
      case 15 -> fillBucket();
      case 16 -> flapLeader();
      case 17 -> loseResponses();
      default -> failReads();
    }
  }

  private SimulatedServer main() {
    return Objects.requireNonNull(main);
  }

  private Endpoint.Sqlite newDisk() {
    return new Endpoint.Sqlite(directory.resolve("disk" + disks++).resolve("rowan.db"));
  }

  private void start(Endpoint.Sqlite disk) throws Exception {
    main = new SimulatedServer(world, disk);
  }

  private void stop(boolean crash) {
    if (main != null) {
      main.stop(crash);
      main = null;
    }
  }

  private void stopOther() {
    if (other != null) {
      other.stop(random.nextBoolean());
      other = null;
    }
  }

  private void tick() throws Exception {
    pass(SimulatedServer.INTERVAL);
  }

  private void ticks(int count) throws Exception {
    for (int i = 0; i < count; i++) {
      tick();
    }
  }

  private void pass(Duration time) throws Exception {
    world.millis += time.toMillis();
    if (other != null) {
      other.tick();
    }
    if (main != null) {
      main.tick();
    }
    promises.check(main);
  }

  /** Runs a few random steps, in which clients write and backup intervals elapse. */
  private void work() throws Exception {
    for (int left = 1 + random.nextInt(6); left > 0; left--) {
      switch (random.nextInt(leases ? 8 : 6)) {
        case 0, 1 -> tick();
        case 2 -> main().compact();
        case 6 -> main().putLeased();
        case 7 -> main().expireLeases();
        default -> write();
      }
    }
  }

  private void write() {
    String key = "key" + random.nextInt(4);
    String value = random.nextInt(5) == 0 ? null : "v" + world.millis;
    if (value == null) {
      main()
          .run(
              new Command.DeleteRange(
                  DeleteRangeRequest.newBuilder().setKey(ByteString.copyFromUtf8(key)).build()));
    } else {
      main().put(key, value);
    }
    world.millis++;
    promises.written(key, value);
    world.millis++;
  }

  private void settle() throws Exception {
    main().put("settled", "" + world.millis);
    promises.written("settled", "" + world.millis++);
    for (int i = 0; i < 30 && !promises.isCurrent(main()); i++) {
      tick();
    }
    assertThat(promises.isCurrent(main())).as("3: the backup continues by itself").isTrue();
  }

  private void restart() throws Exception {
    boolean crash = random.nextBoolean();
    world.boots += random.nextInt(2);
    steps.add(crash ? "crash" : "restart");
    Endpoint.Sqlite disk = main().disk;
    stop(crash);
    start(disk);
  }

  private void changeLeader() throws Exception {
    for (int left = 1 + random.nextInt(2); left > 0; left--) {
      steps.add("change the leader");
      main().changeLeader(random.nextBoolean());
      work();
    }
  }

  /** Makes the leader lose and regain its leadership while it uploads a snapshot. */
  private void flapLeader() throws Exception {
    steps.add("the leader leaves during its snapshot");
    restart();
    SimulatedServer server = main();
    server.link.refused =
        call -> {
          if (call.matches("put .*/snapshot")) {
            server.loseAndRegainLeadership();
          }
          return false;
        };
    settle();
    server.link.repair();
    startClone();
  }

  /**
   * Drops the responses to uploads of the "ready" object, which marks a new generation as usable.
   * The writer then doesn't know that the upload succeeded, and keeps writing to the old
   * generation.
   */
  private void loseResponses() throws Exception {
    steps.add("no answer to ready");
    main().link.responseLost = call -> call.matches("put .*/ready");
    pass(Duration.ofDays(1));
    ticks(4);
    main().link.refused = call -> call.matches("put .*/snapshot");
    work();
    ticks(2);
    promises.archivedAll();
    tick();
    main().link.repair();
  }

  private void loseDisk() throws Exception {
    steps.add("lose the disk");
    stop(random.nextBoolean());
    Endpoint.Sqlite disk = newDisk();
    replace(disk, SimulatedServer.restoring(world, disk));
  }

  private void replace(Endpoint.Sqlite disk, RestoreAttempt restoring) throws Exception {
    for (int i = 0; !restoring.attempt(); i++) {
      assertThat(i).as("3: a dead store is replaced").isLessThan(10);
      tick();
    }
    start(disk);
    promises.replaced(main(), true);
  }

  /** Starts an empty server with the same flags as the main store. */
  private void startClone() throws Exception {
    steps.add("start a clone");
    if (leases) {
      main().putLeased();
      settle();
    }
    Endpoint.Sqlite disk = newDisk();
    RestoreAttempt restoring = SimulatedServer.restoring(world, disk);
    int ending = random.nextInt(3);
    long claims = promises.claimsOfOthers(main());
    for (int left = 2 + random.nextInt(6); left > 0; left--) {
      attempt(disk, restoring);
      if (random.nextBoolean()) {
        write();
      }
      tick();
    }
    assertThat(promises.claimsOfOthers(main())).as("3: a clone takes no archive").isEqualTo(claims);
    if (ending == 0 && other == null) {
      steps.add("the clone succeeds");
      write();
      stop(false);
      promises.archivedAll();
      replace(disk, restoring);
    } else if (ending == 1) {
      steps.add("the first store is cut off");
      main().link.refused = _ -> true;
      for (int i = 0; i < 6; i++) {
        attempt(disk, restoring);
        if (leases && other != null && random.nextBoolean()) {
          other.expireLeases();
        }
        tick();
      }
      main().link.repair();
      ticks(7);
      settle();
    }
    stopOther();
  }

  private void attempt(Endpoint.Sqlite disk, RestoreAttempt restoring) throws Exception {
    if (other == null && restoring.attempt()) {
      other = new SimulatedServer(world, disk);
    }
  }

  /**
   * Starts a server on a copy of the store's file. Once the copy is stale, it must not write to the
   * archive, even if no other writer is running.
   */
  private void startCopy() throws Exception {
    if (world.shared) {
      changeLeader();
      return;
    }
    Endpoint.Sqlite disk = main().disk;
    Endpoint.Sqlite copy = newDisk();
    Files.createDirectory(copy.spoolDirectory());
    try (Connection file = DriverManager.getConnection("jdbc:sqlite:" + disk.file());
        Statement statement = file.createStatement()) {
      statement.execute("VACUUM INTO '" + copy.file() + "'");
    }
    long claims = promises.claims();
    boolean stale = random.nextBoolean();
    steps.add(stale ? "start a stale copy" : "start a copy");
    if (stale) {
      settle();
      claims = promises.claims();
      stop(random.nextBoolean());
    }
    boolean offline = random.nextBoolean();
    for (int round = 0; round < 2; round++) {
      other = new SimulatedServer(world, copy);
      boolean refused = offline && round == 0;
      other.link.refused = _ -> refused;
      for (int i = 0; i < 4; i++) {
        tick();
        other.put("key0", "of the copy");
      }
      other.compact();
      stopOther();
    }
    assertThat(promises.claims()).as("3: a copy takes no archive").isEqualTo(claims);
    if (stale && random.nextBoolean()) {
      promoteCopy(copy);
    } else if (stale) {
      start(disk);
    }
  }

  /**
   * Simulates an operator who moves the old archive away, so that a stale copy of the store can
   * start a new backup.
   */
  private void promoteCopy(Endpoint.Sqlite copy) throws Exception {
    steps.add("move the archive away");
    world.bucket.objects.clear();
    start(copy);
    promises.startedWithEmptyArchive(main());
    settle();
    restart();
  }

  private void restoreEarlier() throws Exception {
    long revision = main().revision();
    settle();
    settle();
    steps.add("restore revision " + revision);
    Archive archive = world.archive(world.bucket.fromAnotherHost());
    if (archive.generations().getLast().ready().getHead().getRevision() <= revision) {
      stop(random.nextBoolean());
      Endpoint.Sqlite disk = newDisk();
      SimulatedServer.restore(world, disk, Moment.newBuilder().setRevision(revision).build());
      start(disk);
      promises.replaced(main(), false);
    }
  }

  private void addKey() throws IOException {
    byte[] key = new byte[32];
    random.nextBytes(key);
    keyLines.addFirst(Base64.getEncoder().encodeToString(key));
    promises.savedKeys = useKeys(keyLines);
  }

  private ArchiveKeys useKeys(List<String> lines) throws IOException {
    world.keys = ArchiveKeys.read(Files.write(directory.resolve("keys"), lines));
    return world.keys;
  }

  private void changeKey() throws Exception {
    boolean overwritten = !keyLines.isEmpty() && random.nextBoolean();
    steps.add(overwritten ? "overwrite the key" : "add a key");
    addKey();
    if (overwritten) {
      var _ = useKeys(keyLines.subList(0, 1));
      restart();
      settle();
      assertThat(main().state().getFailingList()).as("1: a wrong key raises an alert").isNotEmpty();
      var _ = useKeys(keyLines);
    }
    restart();
  }

  private void jumpClock() throws Exception {
    Duration jump =
        Duration.ofHours(
            List.of(1, 30, 900).get(random.nextInt(3)) * (random.nextBoolean() ? 1L : -1L));
    steps.add("the clock jumps by " + jump);
    world.clockError = world.clockError.plus(jump);
    tick();
    work();
    if (random.nextBoolean()) {
      restart();
      settle();
    }
    if (random.nextBoolean()) {
      steps.add("and back");
      world.clockError = world.clockError.minus(jump);
    }
  }

  private void failCalls() throws Exception {
    int odds = 1 + random.nextInt(10);
    steps.add("one of " + odds + " calls fails");
    Random faults = new Random(random.nextLong());
    for (int round = random.nextInt(2); round >= 0; round--) {
      main().link.refused = _ -> faults.nextInt(odds) == 0;
      main().link.responseLost = _ -> faults.nextInt(odds) == 0;
      work();
      ticks(random.nextInt(4));
      if (round > 0) {
        restart();
      }
    }
    main().link.repair();
  }

  private <T> T any(List<T> among) {
    return among.get(random.nextInt(among.size()));
  }

  private void loseObjects() throws Exception {
    List<String> all = world.bucket.names(".*");
    List<String> lost =
        switch (random.nextInt(5)) {
          case 0 -> all;
          case 1 -> world.bucket.names("0.*");
          default -> List.of(any(all));
        };
    steps.add("lose " + (lost.size() == 1 ? lost : lost.size() + " objects"));
    if (lost.size() == 1 && lost.getFirst().matches(DATA) && random.nextBoolean()) {
      steps.add("or rather its end");
      world.bucket.objects.compute(
          lost.getFirst(),
          (_, bytes) -> Arrays.copyOf(bytes, bytes.length / 2 * random.nextInt(2)));
    } else {
      lost.forEach(world.bucket.objects::remove);
    }
    promises.harm(lost);
    if (random.nextInt(3) == 0) {
      restart();
    }
    ticks(7);
    promises.mustBeNoticed();
  }

  /**
   * Corrupts an archived object without changing its size, so that only a restore drill can detect
   * the damage.
   */
  private void damageObject() throws Exception {
    ticks(7);
    settle();
    String generation = world.bucket.names(".*/ready").getLast().replace("ready", "");
    String name = any(world.bucket.names(generation + "(snapshot|\\d{8}-.*)"));
    steps.add("damage " + name);
    byte[] bytes = world.bucket.objects.get(name);
    bytes[bytes.length - 5] ^= 1;
    promises.harm(List.of(name));
    if (random.nextBoolean()) {
      restart();
      settle();
    } else {
      pass(Duration.ofDays(1));
    }
    for (int i = 0; i < 8 && !main().state().getFailingList().contains("drill"); i++) {
      pass(Duration.ofMinutes(31));
    }
    assertThat(main().state().getFailingList()).as("1: a drill finds damage").contains("drill");
    pass(Duration.ofMinutes(61));
    pass(Duration.ofMinutes(61));
    assertThat(
            !world.bucket.objects.containsKey(name) || !main().state().getFailingList().isEmpty())
        .as("1: the alert lasts as long as the damage")
        .isTrue();
    promises.mustBeNoticed();
  }

  private void passDays() throws Exception {
    steps.add("days pass");
    for (int left = 1 + random.nextInt(3); left > 0; left--) {
      pass(Duration.ofHours(25));
      write();
    }
  }

  private void unmount() throws Exception {
    steps.add("start without the archive's disk");
    world.bucket.mounted = false;
    restart();
    work();
    ticks(8);
    world.bucket.mounted = true;
  }

  private void fillBucket() throws Exception {
    while (world.bucket.names(".*/ready").size() < 4) {
      restart();
      settle();
    }
    steps.add("the bucket is full");
    world.bucket.full = true;
    world.retention = Duration.ofSeconds(30);
    restart();
    ticks(12);
    assertThat(
            world.bucket.names(".*/ready").stream()
                .filter(name -> !world.bucket.unreadable.contains(name)))
        .as("4: expiry frees a full bucket")
        .hasSizeLessThanOrEqualTo(3);
    world.bucket.full = false;
    world.retention = Duration.ofDays(2);
    restart();
  }

  private void failReads() throws Exception {
    if (random.nextBoolean()) {
      steps.add("downloads break");
      world.bucket.breaksAfter = 200;
      loseDisk();
      world.bucket.breaksAfter = Integer.MAX_VALUE;
      return;
    }
    String name = any(world.bucket.names(".*/ready|claims/.*|" + DATA));
    restart();
    settle();
    steps.add("nobody can read " + name);
    world.bucket.unreadable.add(name);
    restart();
  }
}
