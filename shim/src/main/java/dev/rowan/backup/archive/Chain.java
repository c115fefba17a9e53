package dev.rowan.backup.archive;

import dev.rowan.backup.bucket.BucketException;
import dev.rowan.proto.rowanpb.Moment;
import java.io.IOException;
import java.time.Instant;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The objects that restore one moment: a snapshot and the segments after it.
 *
 * @param points as the bucket lists them; some may be missing
 * @param revision the one to restore. It may be within the last segment
 */
public record Chain(List<Point> points, long revision) {
  public Chain {
    points = List.copyOf(points);
  }

  /** The chain that ends with a point. */
  public static Chain to(Archive archive, Point last) throws BucketException {
    List<Point> points =
        archive.points(last.generation()).stream()
            .filter(point -> point.number() <= last.number())
            .toList();
    return new Chain(points, last.revision());
  }

  /**
   * Chooses the chain for a moment.
   *
   * @param at null for the newest state
   * @return null if no snapshot was ever finished
   * @throws ArchiveException if the archive doesn't have the moment
   */
  public static @Nullable Chain find(Archive archive, @Nullable Moment at) throws IOException {
    List<Generation> generations = archive.generations();
    if (at == null) {
      return newest(archive, generations);
    }
    Chain found =
        at.getRevision() > 0
            ? atRevision(archive, generations, at.getRevision())
            : atTime(archive, generations, Instant.ofEpochMilli(at.getTimeMs()));
    if (found == null && archive.newest(generations) != null) {
      String moment =
          at.getRevision() > 0
              ? "revision " + at.getRevision()
              : "a state from before " + Instant.ofEpochMilli(at.getTimeMs());
      throw new ArchiveException(
          archive + " does not have " + moment + ". rowan backup list shows what it has");
    }
    return found;
  }

  private static @Nullable Chain newest(Archive archive, List<Generation> generations)
      throws IOException {
    Point newest = archive.newest(generations);
    for (Generation other : generations) {
      boolean older = newest != null && other.number() < newest.generation().number();
      if (older || !other.complete()) {
        continue;
      }
      if (other.ready() == null) {
        throw damaged(archive, other, null, notReady(other));
      }
      if (newest != null
          && other.clusterId() != newest.generation().clusterId()
          && other.number() == newest.generation().number()) {
        throw new ArchiveException(
            "two stores wrote the generations %s and %s in %s: choose one with --at, or delete the other"
                .formatted(other.name(), newest.generation().name(), archive));
      }
    }
    return newest == null ? null : to(archive, newest);
  }

  /** After a restore, revisions are used again. The newest generation with the revision counts. */
  private static @Nullable Chain atRevision(
      Archive archive, List<Generation> generations, long revision) throws BucketException {
    for (Generation generation : generations.reversed()) {
      List<Point> points = archive.points(generation);
      int before = (int) points.stream().filter(point -> point.revision() <= revision).count();
      if (before > 0 && points.getLast().revision() >= revision) {
        boolean within = points.get(before - 1).revision() < revision;
        return new Chain(points.subList(0, within ? before + 1 : before), revision);
      }
    }
    return null;
  }

  private static @Nullable Chain atTime(Archive archive, List<Generation> generations, Instant time)
      throws BucketException {
    Point best = null;
    for (Generation generation : generations) {
      if (generation.ready() != null && generation.began().isAfter(time)) {
        continue;
      }
      for (Point point : archive.points(generation)) {
        if (!point.time().isAfter(time) && (best == null || !point.time().isBefore(best.time()))) {
          best = point;
        }
      }
    }
    return best == null ? null : to(archive, best);
  }

  public Point last() {
    return points.getLast();
  }

  public Generation generation() {
    return last().generation();
  }

  /** The number of points before the first one that is missing. */
  int unbroken() {
    int count = 0;
    while (count < points.size() && points.get(count).number() == count) {
      count++;
    }
    return count;
  }

  /** Says which object is missing first, for a chain that is broken. */
  String missing() {
    return unbroken() == 0
        ? notReady(generation())
        : "segment %d of generation %s is missing".formatted(unbroken(), generation().name());
  }

  static String notReady(Generation generation) {
    return generation.name() + "/ready is " + (generation.complete() ? "damaged" : "missing");
  }

  /**
   * Makes the error for a generation that breaks off.
   *
   * @param reached its last point that can be restored; null for none
   */
  static ArchiveException damaged(
      Archive archive, Generation generation, @Nullable Point reached, String problem)
      throws IOException {
    Point last = reached;
    if (last == null) {
      List<Generation> earlier =
          archive.generations().stream()
              .filter(other -> other.number() < generation.number() && other.ready() != null)
              .toList();
      Point newest = archive.newest(earlier);
      Chain chain = newest == null ? null : to(archive, newest);
      last = chain == null ? null : chain.points.get(chain.unbroken() - 1);
    }
    return new ArchiveException(
        last == null
            ? problem + ". No earlier moment can be restored"
            : "%s. The last moment before it is %s: restore it with --at %s"
                .formatted(problem, last, last.timeText()));
  }

  /** Describes the moment. */
  @Override
  public String toString() {
    return revision == last().revision()
        ? last().toString()
        : "revision " + revision + " (shortly before " + last().timeText() + ")";
  }
}
