package dev.rowan.backup.continuous;

import dev.rowan.backup.archive.Archive;
import dev.rowan.backup.archive.ArchiveException;
import dev.rowan.backup.archive.Chain;
import dev.rowan.backup.archive.Generation;
import dev.rowan.backup.archive.Point;
import java.io.IOException;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;

/** Checks by listings that the generations within the retention can be restored. Blocks. */
final class Audit {

  private Audit() {}

  /** Rejects a key file that doesn't open all generations. */
  static void checkKeys(Archive archive, List<Generation> generations) throws ArchiveException {
    for (Generation each : generations) {
      if (each.ready() != null) {
        archive.checkKey(each);
      }
    }
  }

  /** Reports the oldest time that can be restored, and fails if a generation lacks an object. */
  static void checkObjects(Archive archive, List<Generation> generations, BackupStatus status)
      throws IOException {
    List<Long> claims = archive.claims();
    List<String> gaps = new ArrayList<>();
    Instant oldest = Instant.EPOCH;
    for (Generation each : generations.reversed()) {
      List<Point> points = archive.points(each);
      if (each.complete() || !(points.isEmpty() || each.isLeftOver(claims, generations))) {
        String gap = each.ready() == null ? each.notReady() : new Chain(points, 0).gap();
        if (gap == null) {
          oldest = each.began();
        } else {
          gaps.add(gap);
        }
      }
    }
    status.setOldest(oldest);
    if (!gaps.isEmpty()) {
      throw new ArchiveException(
          String.join("; ", gaps)
              + ". Some moments cannot be restored. This error ends when their generation is deleted");
    }
  }
}
