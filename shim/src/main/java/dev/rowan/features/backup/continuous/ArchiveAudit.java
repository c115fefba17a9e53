package dev.rowan.features.backup.continuous;

import dev.rowan.features.backup.archive.Archive;
import dev.rowan.features.backup.archive.ArchiveException;
import dev.rowan.features.backup.archive.Generation;
import dev.rowan.features.backup.archive.RestoreChain;
import dev.rowan.features.backup.archive.RestorePoint;
import dev.rowan.features.backup.bucket.BucketException;
import dev.rowan.proto.rowanpb.Ready;
import java.io.IOException;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.stream.Collectors;

/**
 * Uses bucket listings to check that the generations within the retention period can be restored.
 * All methods block.
 */
final class ArchiveAudit {

  private ArchiveAudit() {}

  /** Rejects the key file unless it can decrypt every generation. */
  static void checkKeys(Archive archive, List<Generation> generations) throws ArchiveException {
    for (Generation each : generations) {
      if (each.ready() != null) {
        archive.checkKey(each);
      }
    }
  }

  /**
   * Reports the oldest point in time that can be restored, and fails if an object of a generation
   * is missing.
   */
  static void checkObjects(
      Archive archive, List<Generation> generations, Drills drills, BackupStatus status)
      throws IOException {
    List<Long> claims = archive.claims();
    List<String> gaps = new ArrayList<>();
    Map<Long, Long> reached = new HashMap<>();
    Instant oldest = Instant.EPOCH;
    for (Generation each : generations.reversed()) {
      List<RestorePoint> points = archive.points(each);
      points.forEach(point -> reached.merge(each.writer(), point.revision(), Math::max));
      if (each.complete() || !(points.isEmpty() || each.isLeftOver(claims, generations))) {
        String gap =
            each.ready() == null ? each.notReadyReason() : new RestoreChain(points, 0).gap();
        if (gap == null && drills.isDamaged(each)) {
          gap = "a drill found that generation " + each.name() + " is damaged";
        }
        if (gap == null) {
          oldest = each.snapshotTime();
        } else {
          gaps.add(gap);
        }
      }
    }
    gaps.addAll(findTruncatedGenerations(generations, reached));
    status.setOldest(oldest);
    for (Generation each : generations) {
      // A failed request doesn't show that the generation is damaged, so it is retried soon.
      if (each.unreadable() instanceof BucketException cause) {
        throw new BucketException(String.join("; ", gaps), cause);
      }
    }
    if (!gaps.isEmpty()) {
      throw new ArchiveException(
          String.join("; ", gaps)
              + ". Some moments cannot be restored. This error clears once the affected generation"
              + " is deleted");
    }
  }

  /**
   * Finds generations that have lost their last segments. Such a loss can be detected because each
   * generation records where the previous one ended.
   *
   * @param reached the highest archived revision of each writer
   */
  private static List<String> findTruncatedGenerations(
      List<Generation> generations, Map<Long, Long> reached) {
    Set<String> names =
        generations.stream()
            .filter(Generation::complete)
            .map(Generation::name)
            .collect(Collectors.toSet());
    return generations.stream()
        .map(Generation::ready)
        .filter(Objects::nonNull)
        .map(Ready::getInherited)
        .filter(end -> names.contains(end.getGeneration()))
        .filter(end ->
            reached.getOrDefault(Generation.writer(end.getGeneration()), Long.MAX_VALUE)
                < end.getRevision())
        .map(end -> "generation " + end.getGeneration() + " has lost its last segments")
        .distinct()
        .toList();
  }
}
