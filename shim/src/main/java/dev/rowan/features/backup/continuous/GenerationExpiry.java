package dev.rowan.features.backup.continuous;

import dev.rowan.features.backup.archive.Archive;
import dev.rowan.features.backup.archive.Generation;
import dev.rowan.features.backup.bucket.BucketException;
import dev.rowan.proto.rowanpb.Claim;
import dev.rowan.proto.rowanpb.Ready;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Deletes entire generations that aren't needed to cover the retention period. The latest two
 * generations are always retained, and so is the last one that passed a restore drill. Ages are
 * measured in the total uptime of the archive's writers ({@link Heartbeat}), so that a wrong clock
 * can't make a generation expire early. This class writes nothing, so it also works when the bucket
 * is full.
 *
 * <p>Every startup creates a generation, so a crash loop creates many. A generation is
 * <i>redundant</i> if two conditions hold: it starts at the same revision as its neighbours, and
 * another process started the next generation within an hour. Only the first five and the last five
 * redundant generations are retained.
 */
final class GenerationExpiry {

  private static final int NEWEST_KEPT = 2;
  private static final Duration REDUNDANT_WITHIN = Duration.ofHours(1);
  private static final int REDUNDANT_KEPT = 5;

  private final Archive archive;
  private final List<Long> claims;

  /** The remaining generations, oldest first. */
  private final List<Generation> kept;

  private final long inProgressFrom;
  private @Nullable BucketException failure;

  /**
   * Reads the archive's claims and generations.
   *
   * @param inProgressFrom the generation number below which unfinished generations count as
   *     abandoned
   */
  GenerationExpiry(Archive archive, long inProgressFrom) throws BucketException {
    this.archive = archive;
    this.inProgressFrom = inProgressFrom;
    claims = archive.claims();
    kept = new ArrayList<>(archive.generations());
  }

  List<Generation> kept() {
    return kept;
  }

  /** Deletes the snapshots that were never finished. This needs only a few requests. */
  void deleteUnfinished() throws BucketException {
    for (Generation each : List.copyOf(kept)) {
      if (!each.complete() && each.number() < inProgressFrom && archive.points(each).isEmpty()) {
        delete(each);
      }
    }
    for (long number : claims) {
      if (number < inProgressFrom && kept.stream().noneMatch(each -> each.number() == number)) {
        attempt(() -> deleteClaim(number));
      }
    }
    throwFailure();
  }

  /**
   * Deletes the expired generations. If one generation can't be deleted, the others are still
   * deleted.
   *
   * @param spared the names of generations that must be retained
   * @param fromMillis the start of the retention period, measured in the total uptime of the
   *     archive's writers
   */
  void deleteExpired(Set<String> spared, long fromMillis) throws BucketException {
    List<Generation> ready = kept.stream().filter(each -> each.ready() != null).toList();
    // Find the latest generation that is old enough to cover the retention period. Earlier
    // generations aren't needed.
    long needed = 0;
    long running = 0;
    for (int i = 0; i <= ready.size() - NEWEST_KEPT; i++) {
      // Use the maximum so far, because the recorded uptime drops if a writer couldn't read its
      // predecessor's total.
      running = Math.max(running, ready(ready.get(i)).getRunningMs());
      needed = running <= fromMillis ? ready.get(i).number() : needed;
    }
    List<Generation> redundant = redundant(ready);
    for (Generation each : List.copyOf(kept)) {
      boolean expired =
          each.number() < needed || redundant.contains(each) || each.isLeftOver(claims, kept);
      if (expired && !spared.contains(each.name())) {
        delete(each);
      }
    }
    deleteUnfinished();
  }

  private static Ready ready(Generation generation) {
    return Objects.requireNonNull(generation.ready());
  }

  private static List<Generation> redundant(List<Generation> ready) {
    List<Generation> found = new ArrayList<>();
    for (int i = 1; i < ready.size() - NEWEST_KEPT; i++) {
      Generation each = ready.get(i);
      Generation next = ready.get(i + 1);
      if (isSameState(ready.get(i - 1), each)
          && isSameState(each, next)
          && next.writer() != each.writer()
          && ready(next).getRunningMs() - ready(each).getRunningMs()
              < REDUNDANT_WITHIN.toMillis()) {
        found.add(each);
      }
    }
    return found.size() > 2 * REDUNDANT_KEPT
        ? found.subList(REDUNDANT_KEPT, found.size() - REDUNDANT_KEPT)
        : List.of();
  }

  private static boolean isSameState(Generation one, Generation next) {
    long revision = ready(one).getHead().getRevision();
    return one.clusterId() == next.clusterId()
        && ready(next).getHead().getRevision() == revision
        && ready(next).getInheritedRevision() == revision;
  }

  private void delete(Generation generation) {
    attempt(() -> {
      archive.delete(generation);
      kept.remove(generation);
      archive.bucket().abortUploads(generation.name() + "/");
    });
  }

  /**
   * Deletes a generation's claim object and aborts its uploads. Only the claim reveals the
   * generation's name, because S3 lists no directory for an interrupted snapshot upload.
   */
  private void deleteClaim(long number) throws BucketException {
    Claim claim = archive.claimIfReadable(number);
    if (claim != null) {
      archive.bucket().abortUploads(claim.getGeneration() + "/");
    }
    archive.deleteClaim(number);
  }

  private interface Deletion {
    void run() throws BucketException;
  }

  private void attempt(Deletion deletion) {
    try {
      deletion.run();
    } catch (BucketException e) {
      // An object that is protected by a bucket lock isn't an error, because a later pass deletes
      // it.
      failure = failure == null && !e.isLocked() ? e : failure;
    }
  }

  private void throwFailure() throws BucketException {
    if (failure != null) {
      throw failure;
    }
  }
}
