package dev.rowan.backup.continuous;

import dev.rowan.backup.archive.Archive;
import dev.rowan.backup.archive.Generation;
import dev.rowan.backup.bucket.BucketException;
import dev.rowan.proto.rowanpb.Claim;
import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Deletes whole generations that the retention no longer needs. The newest two stay, and the last
 * one that passed a drill.
 *
 * <p>Each start begins a generation, so a crash loop makes many. A generation is <i>brief</i> if
 * another process began the next one within an hour. Only the first and the last five brief ones
 * stay. They never displace other generations.
 */
final class Expiry {
  private static final int NEWEST_KEPT = 2;
  private static final Duration BRIEF = Duration.ofHours(1);
  private static final int BRIEF_KEPT = 5;

  private Expiry() {}

  /**
   * Chooses the generations to delete.
   *
   * @param generations oldest first
   * @param own the number of this writer's newest claim
   * @param drilled the name of the last generation that passed a drill
   * @param from the oldest time that must stay restorable
   */
  static List<Generation> expired(
      List<Generation> generations, long own, @Nullable String drilled, Instant from) {
    List<Generation> ready = generations.stream().filter(each -> each.ready() != null).toList();
    List<Generation> expired = new ArrayList<>();
    List<Generation> brief = new ArrayList<>();
    for (int i = 0; i < ready.size() - NEWEST_KEPT; i++) {
      Generation generation = ready.get(i);
      Generation next = ready.get(i + 1);
      if (generation.name().equals(drilled)) {
        continue;
      }
      if (!next.began().isAfter(from)) {
        expired.add(generation);
      } else if (next.writer() != generation.writer()
          && next.began().isBefore(generation.began().plus(BRIEF))) {
        brief.add(generation);
      }
    }
    if (brief.size() > 2 * BRIEF_KEPT) {
      expired.addAll(brief.subList(BRIEF_KEPT, brief.size() - BRIEF_KEPT));
    }
    generations.stream()
        .filter(each -> each.ready() == null && each.number() < own)
        .forEach(expired::add);
    return expired;
  }

  /**
   * Deletes what has expired, and updates the status. Blocks.
   *
   * @param own as for {@link #expired}
   */
  static void run(Archive archive, long own, Instant from, BackupStatus status) throws IOException {
    List<Generation> generations = archive.generations();
    Drills drills = Drills.read(archive.bucket());
    Drills.Mark passed = drills.lastPassed();
    status.setGoodDrill(passed == null ? Instant.EPOCH : passed.time());
    List<Generation> kept = new ArrayList<>(generations);
    try {
      for (Generation each :
          expired(generations, own, passed == null ? null : passed.generation(), from)) {
        if (!mayHoldNewestWrites(archive, each, generations)) {
          archive.delete(each);
          kept.remove(each);
        }
      }
    } finally {
      status.setOldest(
          kept.stream()
              .filter(each -> each.ready() != null)
              .map(Generation::began)
              .findFirst()
              .orElse(Instant.EPOCH));
    }
    drills.deleteOld(archive.bucket());
    deleteClaims(archive, own, kept);
  }

  /** A generation that lost its {@code ready} stays until a later one is finished. */
  private static boolean mayHoldNewestWrites(
      Archive archive, Generation generation, List<Generation> all) throws BucketException {
    return generation.ready() == null
        && all.stream()
            .noneMatch(each -> each.ready() != null && each.number() > generation.number())
        && (generation.complete() || !archive.points(generation).isEmpty());
  }

  /** Deletes the claims of generations that are gone, and their interrupted uploads. */
  private static void deleteClaims(Archive archive, long own, List<Generation> kept)
      throws BucketException {
    for (long number : archive.claims()) {
      if (number < own && kept.stream().noneMatch(each -> each.number() == number)) {
        Claim claim = archive.claim(number);
        if (claim != null) {
          archive.bucket().abortUploads(claim.getGeneration() + "/");
        }
        archive.deleteClaim(number);
      }
    }
  }
}
