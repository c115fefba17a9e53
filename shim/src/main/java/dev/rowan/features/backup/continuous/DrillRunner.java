package dev.rowan.features.backup.continuous;

import dev.rowan.base.command.CommandException;
import dev.rowan.base.command.Progress;
import dev.rowan.dialects.LogException;
import dev.rowan.features.backup.archive.Archive;
import dev.rowan.features.backup.archive.ArchiveException;
import dev.rowan.features.backup.archive.Generation;
import dev.rowan.features.backup.archive.RestoreChain;
import dev.rowan.features.backup.archive.RestorePoint;
import dev.rowan.features.backup.bucket.BucketException;
import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.util.Comparator;
import java.util.List;
import java.util.TreeSet;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Decides which restore drills to run, and records their outcomes. Every generation is read in full
 * after it is closed. In addition, one generation per day is restored and compared with the store:
 * a newly closed one if possible, and otherwise the current one. Used by one thread; its methods
 * block.
 */
final class DrillRunner {

  private static final Logger log = LoggerFactory.getLogger(DrillRunner.class);

  /** The maximum interval between reads of the drill records. */
  private static final Duration CHECK_INTERVAL_MAX = Duration.ofHours(1);

  private final GenerationWriter.Shared shared;
  private final Archive archive;
  private final Progress progress;

  /**
   * The generation that this process wrote before the current one. It is retained so that it can be
   * checked.
   */
  private @Nullable GenerationWriter ended;

  /**
   * @param progress a callback that can abort a drill by throwing an exception
   */
  DrillRunner(GenerationWriter.Shared shared, Progress progress) {
    this.shared = shared;
    this.archive = shared.archive();
    this.progress = progress;
  }

  void setEnded(GenerationWriter writer) {
    ended = writer;
  }

  /**
   * Runs the drills that are due, and returns the delay until this method should be called again.
   *
   * @param archiveChanges uploads a segment, and returns false if the upload failed
   */
  Duration run(GenerationWriter current, BooleanSupplier archiveChanges)
      throws IOException, LogException, CommandException {
    Drills drills = Drills.read(archive.bucket(), shared.clocks().now());
    Drills.Mark failed = drills.failed();
    if (failed != null && drills.pause().isPositive()) {
      if (failed.kind() == Drills.Kind.DAMAGED && shared.status().error(BackupTask.DRILL) == null) {
        throw new ArchiveException(
            "a drill found that generation " + failed.generation() + " is damaged");
      }
      return drills.pause();
    }
    Duration age = drills.sincePassed();
    boolean compared = false;
    IOException unread = null;
    List<String> readable = readable(current);
    for (Drills.Mark mark : drills.unreadable()) {
      if (readable.contains(mark.generation()) && !drills.isDue(mark)) {
        unread =
            new IOException(
                "the bucket failed to return generation "
                    + mark.generation()
                    + " during a drill, which is retried every hour");
      }
    }
    for (String generation : unchecked(drills, readable, current)) {
      Instant began = shared.clocks().now();
      try {
        compared |= checkEnded(generation, began, age.compareTo(Drills.PERIOD.dividedBy(2)) >= 0);
      } catch (BucketException e) {
        // An unreadable generation must not delay the other drills.
        new Drills.Mark(began, generation, Drills.Kind.UNREADABLE).put(archive.bucket());
        unread = e;
      }
    }
    Duration left = Drills.PERIOD.minus(age);
    if (!compared && (failed != null || !left.isPositive())) {
      if (!archiveChanges.getAsBoolean() || current.isEnded() || !compareCurrent(current)) {
        return Archiver.FENCE_PERIOD;
      }
    }
    if (unread == null) {
      shared.status().succeeded(BackupTask.DRILL);
    } else {
      shared.status().failed(BackupTask.DRILL, unread);
    }
    return left.isPositive() && left.compareTo(CHECK_INTERVAL_MAX) < 0 ? left : CHECK_INTERVAL_MAX;
  }

  /**
   * Returns the readable generations that precede the current one, oldest first. Unreadable
   * generations are reported by the audit.
   */
  private List<String> readable(GenerationWriter current) throws BucketException {
    TreeSet<String> names = new TreeSet<>(Comparator.<String>comparingLong(Generation::number));
    for (Generation each : archive.generations()) {
      if (each.number() < current.generation().number()
          && each.ready() != null
          && archive.hasKey(each)) {
        names.add(each.name());
      }
    }
    if (ended != null) {
      names.add(ended.generation().name());
    }
    return List.copyOf(names);
  }

  /**
   * Returns the readable generations that were closed since the last check, or that are due to be
   * read again.
   */
  private static List<String> unchecked(
      Drills drills, List<String> readable, GenerationWriter current) {
    Drills.Mark last = drills.lastEnded();
    if (last == null || Generation.number(last.generation()) >= current.generation().number()) {
      return readable.isEmpty() ? List.of() : List.of(readable.getLast());
    }
    List<String> again =
        drills.unreadable().stream().filter(drills::isDue).map(Drills.Mark::generation).toList();
    return readable.stream()
        .filter(name ->
            again.contains(name) || Generation.number(name) > Generation.number(last.generation()))
        .toList();
  }

  /** Checks a closed generation, and returns whether it was also compared with the store. */
  private boolean checkEnded(String generation, Instant began, boolean compare)
      throws IOException, LogException, CommandException {
    GenerationWriter own =
        ended != null && ended.generation().name().equals(generation) ? ended : null;
    Drill drill =
        own != null && compare ? Drill.prepare(shared.store(), archive, own.archived()) : null;
    if (own != null && drill != null) {
      compare(drill, own, began);
    } else {
      runAndRecord(generation, began, () -> chain(generation, own).verify(archive, progress));
    }
    new Drills.Mark(began, generation, Drills.Kind.READ).put(archive.bucket());
    return drill != null;
  }

  private RestoreChain chain(String name, @Nullable GenerationWriter own) throws IOException {
    if (own != null) {
      return RestoreChain.through(archive, own.archived().point());
    }
    List<RestorePoint> points = archive.points(archive.generation(name));
    if (points.isEmpty()) {
      throw new IOException("generation " + name + " cannot be read");
    }
    return new RestoreChain(points, points.getLast().revision());
  }

  /**
   * Compares the current generation with the store. Returns false if that is impossible because the
   * store was compacted past the last segment.
   */
  private boolean compareCurrent(GenerationWriter current)
      throws IOException, LogException, CommandException {
    Drill drill = Drill.prepare(shared.store(), archive, current.archived());
    if (drill == null) {
      return false;
    }
    try {
      compare(drill, current, shared.clocks().now());
      return true;
    } catch (ArchiveException e) {
      // The drill shows that this generation is damaged, so further segments in it would be
      // useless.
      current.abandon();
      throw e;
    }
  }

  private void compare(Drill drill, GenerationWriter writer, Instant began)
      throws IOException, LogException, CommandException {
    String generation = writer.generation().name();
    long millis = shared.clocks().millis();
    runAndRecord(generation, began, () -> drill.run(shared.config().directory(), progress));
    new Drills.Mark(began, generation, Drills.Kind.PASSED).put(archive.bucket());
    shared.status().setLastPassedDrill(began);
    log.atInfo()
        .addKeyValue("generation", generation)
        .addKeyValue("revision", drill.revision())
        .addKeyValue("millis", shared.clocks().since(millis).toMillis())
        .log("a drill restored the archive, and the result matches the store");
  }

  private void runAndRecord(String generation, Instant began, Archiver.Work work)
      throws IOException, LogException, CommandException {
    new Drills.Mark(began, generation, Drills.Kind.BEGUN).put(archive.bucket());
    try {
      work.run();
    } catch (ArchiveException e) {
      try {
        new Drills.Mark(began, generation, Drills.Kind.DAMAGED).put(archive.bucket());
      } catch (BucketException notRecorded) {
        e.addSuppressed(notRecorded);
      }
      throw e;
    }
  }
}
