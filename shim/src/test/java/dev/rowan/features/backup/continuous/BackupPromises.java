package dev.rowan.features.backup.continuous;

import static org.assertj.core.api.Assertions.assertThat;

import dev.rowan.base.command.Progress;
import dev.rowan.dialects.LogException;
import dev.rowan.features.backup.archive.Archive;
import dev.rowan.features.backup.archive.ArchiveImage;
import dev.rowan.features.backup.archive.ArchiveKeys;
import dev.rowan.features.backup.archive.Generation;
import dev.rowan.features.backup.archive.RestoreChain;
import dev.rowan.features.backup.continuous.SimulatedServer.World;
import dev.rowan.proto.rowanpb.BackupState;
import dev.rowan.store.StoreInternals;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * Checks the four guarantees in docs/dev/faults.md against what clients wrote. Each assertion is
 * labelled with the number of its guarantee.
 */
final class BackupPromises {

  private record State(long millis, Map<String, String> keys) {}

  /**
   * The result of a restore.
   *
   * @param keys the restored keys, or null if the restore failed
   * @param message the error or warning, or an empty string if there was none
   */
  private record Result(@Nullable Map<String, String> keys, String message) {}

  private final World world;
  private final Path directory;

  /** The successive states of the store that clients are using, oldest first. */
  private final List<State> states = new ArrayList<>(List.of(new State(-1, Map.of())));

  /** Every state of the current store and of the stores that it replaced. */
  private final Set<Map<String, String>> past = new HashSet<>(Set.of(Map.of()));

  /**
   * The index of the latest state that the metrics have reported as archived, or -1 if there is
   * none.
   */
  private int archived = -1;

  /** The time at which each generation became ready, keyed by generation number. */
  private final TreeMap<Long, Long> readyMillis = new TreeMap<>();

  private final List<String> claims = new ArrayList<>();
  private final List<String> earlyDeletions = new ArrayList<>();

  /** Whether an object of the latest generation has been lost. */
  private boolean damaged;

  /** Whether the archive's writer might not have noticed yet that an archived object is missing. */
  private boolean unnoticed;

  /**
   * Whether the writer's heartbeat object still exists, without which a restore can't be expected
   * to detect a lost object.
   */
  private boolean lossDetectable;

  ArchiveKeys savedKeys = ArchiveKeys.NONE;

  BackupPromises(World world, Path directory) {
    this.world = world;
    this.directory = directory;
    world.bucket.stored = this::stored;
    world.bucket.deleting = this::deleting;
  }

  private void stored(String name) {
    if (name.endsWith("/ready")) {
      readyMillis.put(Generation.number(name), world.millis);
      damaged = false;
    } else if (name.startsWith("claims/")) {
      claims.add(new String(world.bucket.objects.get(name), StandardCharsets.UTF_8));
    }
  }

  private void deleting(String name) {
    if (name.matches("0.*/(ready|\\d{8}-.*)")) {
      Map.Entry<Long, Long> next = readyMillis.higherEntry(Generation.number(name));
      boolean restorable = world.bucket.objects.containsKey(name.replaceFirst("/.*", "/ready"));
      if (restorable
          && (next == null || world.millis - next.getValue() < world.retention.toMillis())) {
        earlyDeletions.add(name);
      }
    }
  }

  long claims() {
    return claims.size();
  }

  long claimsOfOthers(SimulatedServer server) {
    String own = Long.toUnsignedString(server.store.head().clusterId());
    return claims.stream().filter(claim -> !claim.contains(own)).count();
  }

  /**
   * Records a client's write.
   *
   * @param value the new value, or null for a deletion
   */
  void written(String key, @Nullable String value) {
    Map<String, String> keys = new TreeMap<>(states.getLast().keys);
    keys.compute(key, (_, _) -> value);
    states.add(new State(world.millis, keys));
    past.add(keys);
  }

  /** Records that the store was shut down cleanly, so that every write must be in the archive. */
  void archivedAll() {
    archived = states.size() - 1;
  }

  /**
   * Records that a restored store has replaced the previous store, and checks the restored state.
   */
  void replaced(SimulatedServer server, boolean newest) throws LogException {
    Map<String, String> keys = keys(server);
    assertThat(past).as("2: a restore gives a state of the store").contains(keys);
    assertThat(!newest || isArchivedOrLater(keys))
        .as("2: a replacement has the newest state")
        .isTrue();
    begin(keys);
  }

  /** Records that another store has started over with an empty archive. */
  void startedWithEmptyArchive(SimulatedServer server) throws LogException {
    readyMillis.clear();
    past.add(keys(server));
    begin(keys(server));
  }

  private void begin(Map<String, String> keys) {
    states.clear();
    states.add(new State(world.millis, keys));
    archived = -1;
  }

  private static Map<String, String> keys(SimulatedServer server) throws LogException {
    Map<String, String> keys = new TreeMap<>();
    BackedUpStores.Content.of(StoreInternals.log(server.store))
        .keys()
        .forEach((key, row) -> keys.put(key, row.value().toStringUtf8()));
    keys.remove(SimulatedServer.LEASED);
    return keys;
  }

  void harm(List<String> names) {
    String newest = String.format(Locale.ROOT, "%06d", readyMillis.lastKey());
    damaged |=
        names.stream().anyMatch(name -> name.startsWith(newest) || name.equals("claims/" + newest));
    unnoticed = damaged;
    lossDetectable = world.bucket.objects.containsKey("alive");
    if (world.bucket.names("claims/.*").isEmpty()) {
      // Each generation number is reserved by an object in the bucket. Once all of these objects
      // have been deleted, the numbers may be reused.
      readyMillis
          .keySet()
          .removeIf(number ->
              world.bucket.names(String.format(Locale.ROOT, "%06d-.*", number)).isEmpty());
    }
  }

  /**
   * Records that the archive's writer has had enough time to notice that an archived object is
   * missing.
   */
  void mustBeNoticed() {
    unnoticed = false;
  }

  /** Returns whether the metrics report that the archive contains every write. */
  boolean isCurrent(SimulatedServer server) {
    return !damaged && archived == states.size() - 1 && isArchiving(server.state());
  }

  private static boolean isArchiving(BackupState state) {
    return state.getLagMs() <= SimulatedServer.INTERVAL.toMillis()
        && state.getOldestMs() != 0
        && !state.getFailingList().contains("snapshot")
        && !state.getFailingList().contains("segment");
  }

  void check(@Nullable SimulatedServer server) throws IOException, LogException {
    assertThat(earlyDeletions).as("4: nothing within the retention is deleted").isEmpty();
    BackupState state = server == null ? BackupState.getDefaultInstance() : server.state();
    boolean healthy = isArchiving(state);
    for (int i = archived + 1; healthy && i < states.size(); i++) {
      archived = states.get(i).millis < world.millis - state.getLagMs() ? i : archived;
    }
    Result result = restore();
    Map<String, String> keys = result.keys;
    if (keys != null) {
      assertThat(past).as("2: a restore gives a state of the store").contains(keys);
    }
    boolean newest = archived < 0 || (keys != null && isArchivedOrLater(keys));
    if (damaged) {
      assertThat(newest || !lossDetectable || !result.message.isEmpty())
          .as("2: a restore says what it lacks")
          .isTrue();
      assertThat(newest || unnoticed || !healthy).as("1: a loss is noticed").isTrue();
    } else {
      assertThat(newest)
          .as(
              "%s; %s",
              healthy ? "1: healthy means restorable" : "2: a restore gives the newest state",
              result.message)
          .isTrue();
    }
  }

  private boolean isArchivedOrLater(Map<String, String> keys) {
    return archived < 0
        || states.subList(archived, states.size()).stream()
            .anyMatch(each -> each.keys.equals(keys));
  }

  private Result restore() throws LogException {
    Archive archive = new Archive(world.bucket.fromAnotherHost(), savedKeys, "archive");
    try {
      RestoreChain chain = RestoreChain.find(archive, null);
      if (chain == null) {
        return new Result(null, "there is no backup");
      }
      Map<String, String> keys = new TreeMap<>();
      try (ArchiveImage image =
          ArchiveImage.download(archive, chain, directory, Progress.IGNORED)) {
        image.rows(
            row ->
                keys.compute(
                    row.key().toStringUtf8(),
                    (_, _) -> row.deleted() ? null : row.value().toStringUtf8()),
            Progress.IGNORED);
      }
      keys.remove(SimulatedServer.LEASED);
      return new Result(keys, archive.missingDataWarning());
    } catch (IOException e) {
      return new Result(null, String.valueOf(e.getMessage()));
    }
  }
}
