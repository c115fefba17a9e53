package dev.rowan.features.backup.archive;

import dev.rowan.base.command.Progress;
import dev.rowan.dialects.Head;
import dev.rowan.features.backup.bucket.BucketException;
import dev.rowan.proto.rowanpb.Moment;
import dev.rowan.proto.rowanpb.Ready;
import java.io.IOException;
import java.io.OutputStream;
import java.time.Instant;
import java.util.List;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * The objects needed to restore one point in time: a snapshot and the segments that follow it.
 *
 * @param points the points that the bucket lists; some may be missing
 * @param revision the revision to restore, which may be in the middle of the last segment
 */
public record RestoreChain(List<RestorePoint> points, long revision) {
  public RestoreChain {
    points = List.copyOf(points);
  }

  /** Returns the chain that ends at the given point. */
  public static RestoreChain to(Archive archive, RestorePoint last) throws BucketException {
    List<RestorePoint> points =
        archive.points(last.generation()).stream()
            .filter(point -> point.number() <= last.number())
            .toList();
    return new RestoreChain(points, last.revision());
  }

  /**
   * Lists the bucket to find the chain that ends at a previously archived restore point.
   *
   * @throws ArchiveException if that point is missing
   */
  public static RestoreChain through(Archive archive, RestorePoint last) throws IOException {
    Generation stored = archive.generation(last.generation().name());
    if (stored.unreadable() != null) {
      throw stored.unreadable();
    }
    if (stored.ready() == null) {
      throw new ArchiveException(stored.notReadyReason());
    }
    List<RestorePoint> points =
        archive.points(stored).stream().filter(each -> each.number() <= last.number()).toList();
    if (points.getLast().number() != last.number()) {
      throw new ArchiveException(last.name() + " is missing");
    }
    return new RestoreChain(points, last.revision());
  }

  /**
   * Chooses the chain that restores a point in time.
   *
   * @param at the point in time, or null for the latest state
   * @return the chain, or null if no snapshot was ever finished
   * @throws ArchiveException if the archive doesn't cover the point in time
   */
  public static @Nullable RestoreChain find(Archive archive, @Nullable Moment at)
      throws IOException {
    List<Generation> generations = archive.generations();
    if (at == null) {
      return newest(archive, generations);
    }
    RestoreChain found =
        at.getRevision() > 0
            ? atRevision(archive, generations, at.getRevision())
            : atTime(archive, generations, Instant.ofEpochMilli(at.getTimeMs()));
    for (Generation generation : generations) {
      if (found == null || generation.number() >= found.generation().number()) {
        generation.throwIfTemporarilyUnreadable();
      }
    }
    if (found == null && archive.newest(generations) != null) {
      String moment =
          at.getRevision() > 0
              ? "revision " + at.getRevision()
              : "a state from before " + Instant.ofEpochMilli(at.getTimeMs());
      throw new ArchiveException(
          archive
              + " does not contain "
              + moment
              + ". Run rowan backup list to see what can be restored");
    }
    return found;
  }

  private static @Nullable RestoreChain newest(Archive archive, List<Generation> generations)
      throws IOException {
    RestorePoint newest = archive.newest(generations);
    for (Generation other : generations) {
      boolean older = newest != null && other.number() < newest.generation().number();
      if (older || !other.complete()) {
        continue;
      }
      if (other.ready() == null) {
        throw unusable(archive, other);
      }
      if (newest != null
          && other.clusterId() != newest.generation().clusterId()
          && other.number() == newest.generation().number()) {
        throw new ArchiveException(
            "two stores wrote the generations %s and %s in %s: choose one with --at, or delete the other"
                .formatted(other.name(), newest.generation().name(), archive));
      }
    }
    return newest == null ? null : to(archive, withLaterMeta(archive, generations, newest));
  }

  /**
   * Returns {@code newest}, unless the same writer's previous generation is more up to date. That
   * generation can end at the same revision but contain later changes to leases or users, in which
   * case its last restore point is returned.
   */
  private static RestorePoint withLaterMeta(
      Archive archive, List<Generation> generations, RestorePoint newest) throws IOException {
    Ready ready = newest.generation().ready();
    RestorePoint before =
        newest.number() == 0 ? lastBefore(archive, generations, newest.generation()) : null;
    if (ready == null
        || before == null
        || before.number() == 0
        || before.generation().writer() != newest.generation().writer()
        || before.revision() != newest.revision()) {
      return newest;
    }
    try {
      long position = Segments.read(archive, before, _ -> {}).after().position();
      return position > ready.getHead().getPosition() ? before : newest;
    } catch (ArchiveException | BucketException e) {
      return newest;
    }
  }

  /**
   * Returns the last restorable point of the generations before {@code later}, or null if there is
   * none.
   */
  private static @Nullable RestorePoint lastBefore(
      Archive archive, List<Generation> generations, Generation later) throws BucketException {
    for (Generation generation : generations.reversed()) {
      if (generation.number() < later.number() && generation.ready() != null) {
        List<RestorePoint> points = archive.points(generation);
        if (points.getFirst().number() == 0 && points.getFirst().bytes() > 0) {
          return points.get(new RestoreChain(points, 0).contiguousCount() - 1);
        }
      }
    }
    return null;
  }

  /** Creates the exception for a generation without a usable {@code ready} object. */
  static IOException unusable(Archive archive, Generation generation) throws IOException {
    generation.throwIfTemporarilyUnreadable();
    ArchiveException damaged = damaged(archive, generation, null, generation.notReadyReason());
    // A failure of the bucket remains a BucketException, because a later request may succeed.
    return generation.unreadable() instanceof BucketException cause
        ? new BucketException(String.valueOf(damaged.getMessage()), cause)
        : damaged;
  }

  /**
   * Returns the chain for a revision. Revisions are reused after a restore, so the latest
   * generation that contains the revision is chosen.
   */
  private static @Nullable RestoreChain atRevision(
      Archive archive, List<Generation> generations, long revision) throws BucketException {
    for (Generation generation : generations.reversed()) {
      List<RestorePoint> points = archive.points(generation);
      int before = (int) points.stream().filter(point -> point.revision() <= revision).count();
      if (before > 0 && points.getLast().revision() >= revision) {
        boolean within = points.get(before - 1).revision() < revision;
        return new RestoreChain(points.subList(0, within ? before + 1 : before), revision);
      }
    }
    return null;
  }

  private static @Nullable RestoreChain atTime(
      Archive archive, List<Generation> generations, Instant time) throws BucketException {
    RestorePoint best = null;
    for (Generation generation : generations.reversed()) {
      if (best != null && generation.writer() != best.generation().writer()) {
        break;
      }
      if (generation.ready() != null && generation.snapshotTime().isAfter(time)) {
        continue;
      }
      for (RestorePoint point : archive.points(generation)) {
        if (!point.time().isAfter(time) && (best == null || point.follows(best))) {
          best = point;
        }
      }
    }
    return best == null ? null : to(archive, best);
  }

  /**
   * Returns a warning if this generation's timestamps are earlier than those of the preceding
   * generation, and otherwise an empty string.
   */
  String clockWarning(Archive archive) throws BucketException {
    RestorePoint before = lastBefore(archive, archive.generations(), generation());
    return before != null
            && before.time().isAfter(points.getFirst().time().plus(RestorePoint.SKEW_MAX))
        ? "the writer's clock has jumped, so times may be wrong: check the revision\n"
        : "";
  }

  /**
   * Returns a warning for each later generation that cannot be read, since it may also contain the
   * requested point in time.
   */
  String unreadWarning(Archive archive) throws BucketException {
    return archive.generations().stream()
        .filter(each -> each.number() > generation().number())
        .filter(each -> each.complete() && each.ready() == null)
        .map(each -> "a later generation was not considered: " + each.notReadyReason() + "\n")
        .collect(Collectors.joining());
  }

  /**
   * Describes the first object that is missing from the listing, or returns null if the chain is
   * complete.
   */
  public @Nullable String gap() {
    for (RestorePoint point : points.subList(0, contiguousCount())) {
      if (point.bytes() == 0) {
        return point.name() + " is missing or empty";
      }
    }
    return contiguousCount() < points.size() ? missing() : null;
  }

  /**
   * Downloads all objects and checks them as a restore would, without keeping any data.
   *
   * @throws ArchiveException if an object is missing or damaged
   */
  public void verify(Archive archive, Progress progress) throws IOException {
    Ready ready = generation().ready();
    if (ready == null) {
      throw unusable(archive, generation());
    }
    String gap = gap();
    if (gap != null) {
      throw new ArchiveException(gap);
    }
    archive.checkKey(generation());
    ArchivedSnapshot.download(archive, points.getFirst(), OutputStream.nullOutputStream());
    Head head = Segments.decode(ready.getHead());
    List<RestorePoint> segments = points.subList(1, points.size());
    try (Downloads downloads = new Downloads(archive.bucket(), segments)) {
      for (RestorePoint segment : segments) {
        head = Segments.readAfter(head, archive, segment, downloads.next(), _ -> {}).after();
        progress.at(segment.number(), segments.size());
      }
    }
  }

  public RestorePoint last() {
    return points.getLast();
  }

  public Generation generation() {
    return last().generation();
  }

  /** Returns the number of consecutive restore points before the first gap. */
  int contiguousCount() {
    int count = 0;
    while (count < points.size() && points.get(count).number() == count) {
      count++;
    }
    return count;
  }

  /** Describes the first missing object of a broken chain. */
  String missing() {
    return contiguousCount() == 0
        ? generation().notReadyReason()
        : "segment %s of generation %s is missing"
            .formatted(contiguousCount(), generation().name());
  }

  /**
   * Creates the exception for a generation that can't be restored to its end.
   *
   * @param reached the generation's last restorable point, or null if there is none
   */
  static ArchiveException damaged(
      Archive archive, Generation generation, @Nullable RestorePoint reached, String problem)
      throws IOException {
    List<Generation> generations = archive.generations();
    RestorePoint last = reached == null ? lastBefore(archive, generations, generation) : reached;
    if (last == null) {
      return new ArchiveException(problem + ". No earlier point in time can be restored");
    }
    // After a clock jump, the timestamp may select a different restore point. In that case, the
    // message suggests the revision instead.
    RestoreChain byTime = atTime(archive, generations, last.time());
    boolean unique = byTime != null && byTime.last().name().equals(last.name());
    return new ArchiveException(
        "%s. The last restorable point before that is %s: restore it with --at %s"
            .formatted(problem, last, unique ? last.timeText() : last.revision()));
  }

  /** Describes the point in time that this chain restores. */
  @Override
  public String toString() {
    return revision == last().revision()
        ? last().toString()
        : "revision " + revision + " (shortly before " + last().timeText() + ")";
  }
}
