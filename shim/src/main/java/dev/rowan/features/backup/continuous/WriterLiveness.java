package dev.rowan.features.backup.continuous;

import com.google.common.io.ByteSource;
import dev.rowan.features.backup.archive.Archive;
import dev.rowan.features.backup.archive.Generation;
import dev.rowan.features.backup.bucket.BucketException;
import dev.rowan.proto.rowanpb.Claim;
import dev.rowan.proto.rowanpb.Pulse;
import java.security.SecureRandom;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * Determines whether the archive's writer is still running. Used by one thread.
 *
 * <p>A writer is known to have stopped if it announced its shutdown, or if this process has opened
 * the writer's database file. Otherwise the writer must miss several heartbeats. Missed heartbeats
 * are only counted while this process can both read and write the bucket, because an outage of the
 * bucket also blocks the heartbeats of a live writer.
 */
final class WriterLiveness {

  /**
   * The margin that is added to two heartbeat intervals, to allow for a slow bucket or a paused
   * writer.
   */
  private static final Duration SLACK = Duration.ofSeconds(10);

  /**
   * If the previous check is older than this, a changed heartbeat doesn't prove that the writer is
   * still running.
   */
  private static final Duration RECENT = Archiver.FENCE_PERIOD.plus(SLACK);

  enum Verdict {
    /** The writer has shown activity since the last check. */
    ALIVE,
    UNKNOWN,
    /**
     * The writer has been inactive for a long time, but the bucket may have rejected its
     * heartbeats.
     */
    SILENT,
    GONE
  }

  /**
   * The store on whose behalf the check is made.
   *
   * @param fileId identifies the store's file, as in {@link WriterRole}
   * @param staleMarker the {@link WriterLiveness#activityMarker()} of a writer that was found to be
   *     inactive before this store was restored. If the marker is unchanged, that writer is
   *     considered stopped
   */
  record Requester(long clusterId, long fileId, String staleMarker) {
    /** A store that doesn't exist yet. */
    static final Requester EMPTY = new Requester(0, 0, "");
  }

  private final BackupConfig config;
  private final Clocks clocks;
  private String probe = PermissionCheck.probeName(new SecureRandom().nextLong());

  /**
   * Whether the bucket refuses to delete the probe objects that test whether it is writable. If so,
   * a probe is written only after a missed heartbeat.
   */
  private boolean keepsProbes;

  /**
   * A string that changes whenever the writer claims a generation or sends a heartbeat. It is null
   * before the first check and after a failed check.
   */
  private @Nullable String activityMarker;

  private long lastCheckMillis;
  private long silentMillis;
  private long writableMillis;

  /**
   * Whether the writer has been seen running. If it has, its announced shutdown isn't treated as
   * final, because it may be restarting.
   */
  private boolean seenAlive;

  WriterLiveness(BackupConfig config, Clocks clocks) {
    this.config = config;
    this.clocks = clocks;
  }

  /** Returns the activity marker that the last check found. */
  String activityMarker() {
    return Objects.requireNonNullElse(activityMarker, "");
  }

  boolean hasSeenAlive() {
    return seenAlive;
  }

  /** Discards all observations. Called once this process has become the archive's writer. */
  void reset() {
    activityMarker = null;
    seenAlive = false;
  }

  /**
   * Checks the state of the writer. Must be called at least once per heartbeat interval. This
   * method blocks.
   */
  Verdict checkWriter(Archive archive, Requester asker) throws BucketException {
    String before = activityMarker;
    activityMarker = null;
    List<Long> claims = archive.claims();
    Claim claim = claims.isEmpty() ? null : archive.claimIfReadable(claims.getLast());
    if (claim != null && asker.fileId != 0 && asker.fileId == claim.getPlace()) {
      return Verdict.GONE;
    }
    Pulse heartbeat = heartbeat(archive);
    // A writer that has given up its role may still be running, but other instances of the same
    // store may replace it.
    boolean offered =
        claim != null
            && claim.getClusterId() == asker.clusterId
            && heartbeat != null
            && heartbeat.getState() == Pulse.State.YIELDED;
    String now = activityMarker(claims, offered ? null : heartbeat);
    Duration period =
        claim == null || claim.getPulseMs() == 0
            ? config.heartbeat()
            : Duration.ofMillis(claim.getPulseMs());
    long elapsed = clocks.millis() - lastCheckMillis;
    long passed = Math.min(elapsed, period.toMillis());
    lastCheckMillis = clocks.millis();
    activityMarker = now;

    boolean same = now.equals(before);
    boolean alive =
        before != null
            && !same
            && elapsed <= RECENT.toMillis() + period.toMillis()
            && (heartbeat == null || (heartbeat.getState() != Pulse.State.STOPPED && !offered));
    seenAlive |= alive;
    if (now.equals(asker.staleMarker) || isGone(asker, claims, claim, heartbeat)) {
      return Verdict.GONE;
    }
    silentMillis = same ? silentMillis + passed : 0;
    boolean early = keepsProbes && silentMillis <= period.toMillis();
    writableMillis = same && (early || isWritable(archive)) ? writableMillis + passed : 0;
    long needed = period.multipliedBy(2).plus(SLACK).toMillis();
    if (silentMillis < needed) {
      return alive ? Verdict.ALIVE : Verdict.UNKNOWN;
    }
    return writableMillis < needed ? Verdict.SILENT : Verdict.GONE;
  }

  private static @Nullable Pulse heartbeat(Archive archive) throws BucketException {
    try {
      return archive.heartbeat();
    } catch (BucketException e) {
      throw new BucketException(
          e.getMessage()
              + ". If only this object is unreadable and its writer has stopped, delete it",
          e);
    }
  }

  private static String activityMarker(List<Long> claims, @Nullable Pulse heartbeat) {
    return (claims.isEmpty() ? 0 : claims.getLast())
        + (heartbeat == null ? "" : " " + heartbeat.getWriter() + " " + heartbeat.getBeat());
  }

  private boolean isGone(
      Requester asker, List<Long> claims, @Nullable Claim claim, @Nullable Pulse heartbeat) {
    if (claim == null) {
      return !seenAlive
          && claims.isEmpty()
          && (heartbeat == null || heartbeat.getState() == Pulse.State.STOPPED);
    }
    boolean sameStore = claim.getClusterId() == asker.clusterId;
    if (claim.getPulseMs() == 0) {
      // The archive predates heartbeats, so its writer can't have announced its shutdown.
      return sameStore;
    }
    boolean ended =
        heartbeat != null
            && heartbeat.getWriter() == Generation.writer(claim.getGeneration())
            && (heartbeat.getState() == Pulse.State.STOPPED
                || (heartbeat.getState() == Pulse.State.YIELDED && sameStore));
    return ended && !seenAlive;
  }

  private boolean isWritable(Archive archive) {
    boolean written = false;
    try {
      archive.bucket().put(probe, ByteSource.wrap(new byte[1]));
      written = true;
      archive.bucket().delete(probe);
    } catch (BucketException e) {
      // The failure isn't reported here, because the permission check reports it.
      if (written || e.isLocked()) {
        keepsProbes = true;
        probe = PermissionCheck.probeName(new SecureRandom().nextLong());
      }
    }
    return written;
  }
}
