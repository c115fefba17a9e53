package dev.rowan.backup.archive;

import dev.rowan.backup.bucket.BucketException;
import dev.rowan.proto.rowanpb.Claim;
import dev.rowan.proto.rowanpb.LastWrite;
import dev.rowan.proto.rowanpb.Ready;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The newest part of an archive, which a store must have to continue it.
 *
 * @param claimed the number of the newest claim; 0 for none
 * @param generations oldest first
 * @param last the newest generation that has had a whole snapshot; null for none
 * @param newest as from {@link Archive#newest}
 * @param lastWrite null if nothing of a backup is left. The expiry of a lease in a restored store
 *     is no write, because that store may be a spare that no client uses
 */
public record ArchiveEnd(
    long claimed,
    List<Generation> generations,
    @Nullable Generation last,
    @Nullable Point newest,
    @Nullable LastWrite lastWrite) {

  public static ArchiveEnd read(Archive archive) throws BucketException {
    List<Long> claims = archive.claims();
    List<Generation> generations = archive.generations();
    Point newest = archive.newest(generations);
    Generation last = newest == null ? null : newest.generation();
    for (Generation each : generations) {
      last = each.complete() && (last == null || each.number() > last.number()) ? each : last;
    }
    // Segments without a snapshot are left when somebody empties the bucket under a writer.
    boolean backup =
        last != null
            && (claims.contains(last.number())
                || generations.stream().anyMatch(Generation::complete));
    return new ArchiveEnd(
        claims.isEmpty() ? 0 : claims.getLast(),
        generations,
        last,
        newest,
        last != null && backup ? lastWrite(archive, last, newest) : null);
  }

  private static LastWrite lastWrite(Archive archive, Generation last, @Nullable Point newest)
      throws BucketException {
    long revision =
        newest != null && newest.generation().writer() == last.writer() ? newest.revision() : 0;
    Ready ready = last.ready();
    if (ready != null && revision == ready.getInheritedRevision()) {
      return ready.getInherited();
    }
    Ready ofNewest = newest == null || revision == 0 ? null : newest.generation().ready();
    if (newest != null
        && ofNewest != null
        && inheritsFromAnotherStore(ofNewest)
        && archive.isExpiredOnly(newest)) {
      return ofNewest.getInherited();
    }
    Claim claim = ready == null ? archive.claimIfReadable(last.number()) : null;
    return LastWrite.newBuilder()
        .setGeneration(last.name())
        .setRevision(revision)
        .setClusterId(claim == null ? last.clusterId() : claim.getClusterId())
        .build();
  }

  /** Whether a generation's store was restored, and had got no client's write before it. */
  public static boolean inheritsFromAnotherStore(Ready ready) {
    return ready.getInheritedRevision() != 0
        && ready.getInherited().getClusterId() != ready.getHead().getClusterId();
  }

  /** The highest number that a claim or a generation has. */
  public long highest() {
    return Math.max(claimed, generations.isEmpty() ? 0 : generations.getLast().number());
  }
}
