package dev.rowan.backup.continuous;

import com.google.common.io.ByteSource;
import dev.rowan.backup.archive.Archive;
import dev.rowan.backup.archive.Generation;
import dev.rowan.backup.archive.Point;
import dev.rowan.backup.bucket.BucketException;
import dev.rowan.proto.rowanpb.Claim;
import dev.rowan.proto.rowanpb.Pulse;
import java.security.SecureRandom;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * Finds out whether the archive's writer still runs. Used by one thread.
 *
 * <p>A writer is gone if it said so, or if this process holds its file. Otherwise it must miss
 * several pulses. Silence counts only while this process reads the bucket and could write to it
 * itself, because an outage silences a live writer too.
 */
final class Liveness {

  /** Added to two pulses, for a slow bucket or a pause of the writer. */
  private static final Duration SLACK = Duration.ofSeconds(10);

  /** A sign that has changed since an older look doesn't show that its writer still runs. */
  private static final Duration RECENT = Archiver.FENCE_PERIOD.plus(SLACK);

  enum Verdict {
    /** It has given a sign since the last look. */
    ALIVE,
    UNKNOWN,
    /** It has been silent for long, but the bucket may not have taken its pulses. */
    SILENT,
    GONE
  }

  /**
   * The store that asks.
   *
   * @param place as in a claim
   * @param silent a sign that the store's restore has outlasted
   */
  record Asker(long clusterId, long place, String silent) {
    /** A store that doesn't exist yet. */
    static final Asker EMPTY = new Asker(0, 0, "");
  }

  private final BackupConfig config;
  private final Clocks clocks;
  private String probe = Permissions.probeName(new SecureRandom().nextLong());

  /** Whether the bucket keeps probes. One is then written only after a pulse was missed. */
  private boolean keepsProbes;

  /** Null before the first look, and after one that failed. */
  private @Nullable String sign;

  private long lookedMillis;
  private long silentMillis;
  private long writableMillis;

  /** Whether the writer was seen alive. Its stop may be a restart then. */
  private boolean witnessed;

  Liveness(BackupConfig config, Clocks clocks) {
    this.config = config;
    this.clocks = clocks;
  }

  /** The sign of the last look. */
  String sign() {
    return Objects.requireNonNullElse(sign, "");
  }

  boolean hasSeenAlive() {
    return witnessed;
  }

  /** Forgets what was seen, once this process has the archive. */
  void reset() {
    sign = null;
    witnessed = false;
  }

  /** Call it at least once a pulse. Blocks. */
  Verdict look(Archive archive, Asker asker) throws BucketException {
    String before = sign;
    sign = null;
    List<Long> claims = archive.claims();
    Claim claim = claims.isEmpty() ? null : archive.claimIfReadable(claims.getLast());
    if (claim != null && asker.place != 0 && asker.place == claim.getPlace()) {
      return Verdict.GONE;
    }
    Pulse pulse = pulse(archive);
    boolean pulseless = claim != null && claim.getPulseMs() == 0;
    // A writer that has yielded may still run, which concerns only other stores.
    boolean offered =
        claim != null
            && claim.getClusterId() == asker.clusterId
            && pulse != null
            && pulse.getState() == Pulse.State.YIELDED;
    String now = sign(archive, claims, offered ? null : pulse, pulseless);
    Duration period =
        claim == null || pulseless ? config.pulse() : Duration.ofMillis(claim.getPulseMs());
    long elapsed = clocks.millis() - lookedMillis;
    long passed = Math.min(elapsed, period.toMillis());
    lookedMillis = clocks.millis();
    sign = now;

    boolean same = now.equals(before);
    boolean alive =
        before != null
            && !same
            && elapsed <= RECENT.toMillis() + period.toMillis()
            && (pulse == null || (pulse.getState() != Pulse.State.STOPPED && !offered));
    witnessed |= alive;
    if (now.equals(asker.silent) || isGone(asker, claims, claim, pulse)) {
      return Verdict.GONE;
    }
    silentMillis = same ? silentMillis + passed : 0;
    boolean early = keepsProbes && silentMillis <= period.toMillis();
    writableMillis = same && (early || isWritable(archive)) ? writableMillis + passed : 0;
    // An older version shows its life only by segments.
    long needed =
        period
            .multipliedBy(2)
            .plus(SLACK)
            .plus(pulseless ? config.interval() : Duration.ZERO)
            .toMillis();
    if (silentMillis < needed) {
      return alive ? Verdict.ALIVE : Verdict.UNKNOWN;
    }
    return writableMillis < needed ? Verdict.SILENT : Verdict.GONE;
  }

  private static @Nullable Pulse pulse(Archive archive) throws BucketException {
    try {
      return archive.pulse();
    } catch (BucketException e) {
      throw new BucketException(
          e.getMessage()
              + ". If only this object is unreadable and its writer has stopped, delete it",
          e);
    }
  }

  private static String sign(
      Archive archive, List<Long> claims, @Nullable Pulse pulse, boolean pulseless)
      throws BucketException {
    Point newest = pulseless ? archive.newest(archive.generations()) : null;
    return (claims.isEmpty() ? 0 : claims.getLast())
        + (pulse == null ? "" : " " + pulse.getWriter() + " " + pulse.getBeat())
        + (newest == null ? "" : " " + newest.name());
  }

  private boolean isGone(
      Asker asker, List<Long> claims, @Nullable Claim claim, @Nullable Pulse pulse) {
    if (claim == null) {
      return !witnessed
          && claims.isEmpty()
          && (pulse == null || pulse.getState() == Pulse.State.STOPPED);
    }
    boolean sameStore = claim.getClusterId() == asker.clusterId;
    if (claim.getPulseMs() == 0) {
      return sameStore;
    }
    boolean ended =
        pulse != null
            && pulse.getWriter() == Generation.writer(claim.getGeneration())
            && (pulse.getState() == Pulse.State.STOPPED
                || (pulse.getState() == Pulse.State.YIELDED && sameStore));
    return ended && !witnessed;
  }

  private boolean isWritable(Archive archive) {
    boolean written = false;
    try {
      archive.bucket().put(probe, ByteSource.wrap(new byte[1]));
      written = true;
      archive.bucket().delete(probe);
    } catch (BucketException e) {
      // The check of the permissions reports it.
      if (written || e.isLocked()) {
        keepsProbes = true;
        probe = Permissions.probeName(new SecureRandom().nextLong());
      }
    }
    return written;
  }
}
