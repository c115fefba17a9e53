package dev.rowan.features.backup.archive;

import dev.rowan.features.backup.bucket.BucketException;
import dev.rowan.proto.rowanpb.Claim;
import dev.rowan.proto.rowanpb.LastWrite;
import dev.rowan.proto.rowanpb.Ready;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The latest commit in an archive. A store may append to the archive only if its own log includes
 * that commit.
 *
 * @param claimed the latest generation number that a writer has claimed, or 0 if there is none
 * @param generations all generations, oldest first
 * @param last the latest generation whose snapshot was completed, or null if there is none
 * @param newest the result of {@link Archive#newest}
 * @param lastWrite the last archived write, or null if the archive contains no backup. Lease
 *     expirations in a restored store don't count as writes, because that store may be an unused
 *     spare
 */
public record ArchiveTail(
    long claimed,
    List<Generation> generations,
    @Nullable Generation last,
    @Nullable RestorePoint newest,
    @Nullable LastWrite lastWrite) {

  public static ArchiveTail read(Archive archive) throws BucketException {
    List<Long> claims = archive.claims();
    List<Generation> generations = archive.generations();
    RestorePoint newest = archive.newest(generations);
    Generation last = newest == null ? null : newest.generation();
    for (Generation each : generations) {
      last = each.complete() && (last == null || each.number() > last.number()) ? each : last;
    }
    // Segments without a snapshot aren't a backup. They appear when the bucket is emptied while a
    // writer is running.
    boolean backup =
        last != null
            && (claims.contains(last.number())
                || generations.stream().anyMatch(Generation::complete));
    return new ArchiveTail(
        claims.isEmpty() ? 0 : claims.getLast(),
        generations,
        last,
        newest,
        last != null && backup ? lastWrite(archive, last, newest) : null);
  }

  private static LastWrite lastWrite(
      Archive archive, Generation last, @Nullable RestorePoint newest) throws BucketException {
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

  /**
   * Returns whether a generation starts from the restored backup of another store, with no client
   * writes since the restore.
   */
  public static boolean inheritsFromAnotherStore(Ready ready) {
    return ready.getInheritedRevision() != 0
        && ready.getInherited().getClusterId() != ready.getHead().getClusterId();
  }

  /** Returns the highest number used by any claim or generation. */
  public long highest() {
    return Math.max(claimed, generations.isEmpty() ? 0 : generations.getLast().number());
  }
}
