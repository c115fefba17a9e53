package dev.rowan.store;

import static java.util.Objects.requireNonNull;

import dev.rowan.dialects.LogException;
import dev.rowan.dialects.MetaRow;
import dev.rowan.dialects.MetaRows;
import dev.rowan.dialects.failover.RewindableLog;
import dev.rowan.store.failover.Failover;
import dev.rowan.store.model.KnownState;
import dev.rowan.store.model.MirrorRows;
import dev.rowan.store.model.RevisionSkip;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/**
 * Detects lost writes by comparing a {@link Store} with records of its state that are kept outside
 * the database.
 */
public final class LostWrites {
  private final StoreParts parts;
  private final Failover failover;

  LostWrites(StoreParts parts, Failover failover) {
    this.parts = parts;
    this.failover = failover;
  }

  /**
   * Raises the revision of a store that no instance is serving, and compacts the store at the new
   * revision. This method blocks.
   *
   * @param by the amount, or empty to derive it from the store's age
   * @param recorded the latest state that this host has served, or null if it is unknown
   * @throws IllegalArgumentException if the store mirrors another store, or the amount is too large
   */
  public static RevisionSkip bump(RewindableLog log, OptionalLong by, @Nullable KnownState recorded)
      throws LogException {
    MetaRow ownership = MetaRows.read(log).find(MirrorRows.BUCKET, MirrorRows.OWNERSHIP);
    boolean follows =
        ownership != null
            && !MirrorRows.owns(MirrorRows.ownership(requireNonNull(ownership.blob())));
    boolean lostSwitch =
        recorded != null && recorded.owner() && recorded.revision() > log.head().revision();
    if (follows && !lostSwitch && !Failover.hasReportedLoss(log)) {
      throw new IllegalArgumentException(
          "the store mirrors another store, and must keep the revisions of its source. If this"
              + " database's contents predate rowan switch, run rowan switch --force first");
    }
    return Failover.bump(log, by, recorded);
  }

  /**
   * Ensures that the store won't reuse any revision. Called before the store starts. This method
   * blocks, and may wait a few seconds for other instances.
   *
   * @param recorded the latest state that this host has served, or null if it is unknown
   * @throws LogException.Corrupt if the store must stop because writes may have been lost
   */
  public void recover(@Nullable KnownState recorded) throws LogException {
    if (recorded != null) {
      failover.requestRecovery(recorded);
    }
    try {
      parts.writer.recoverIfDue();
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new LogException.Unavailable("the server is shutting down", e);
    }
  }

  /** Schedules {@link #recover} in a running store. May be called from any thread. */
  public CompletableFuture<?> recoverAsync(KnownState recorded) {
    return parts.sequencer.runBetweenBatches(() -> {
      recover(recorded);
      return recorded;
    });
  }

  /**
   * Raises a mirror's revision if its database has ever changed timelines, as in a failover. Such a
   * database may have lost the record of an earlier takeover, along with all later revisions. May
   * be called from any thread.
   *
   * @return the skipped revisions, or empty if none were skipped or the store has been written to
   *     since
   */
  public CompletableFuture<Optional<RevisionSkip>> skipPossibleSwitch() {
    return parts.sequencer.runBetweenBatches(() -> {
      if (skipAtHead().isEmpty() && epoch() > 1) {
        long revision = parts.state.head().revision();
        recover(new KnownState(revision, null, 0, true, 0, "an earlier switch"));
      }
      return skipAtHead();
    });
  }

  /**
   * Raises a mirror's revision far beyond a revision that the source is known to have reached. May
   * be called from any thread.
   */
  public CompletableFuture<Optional<RevisionSkip>> skipPast(long revision) {
    return parts.sequencer.runBetweenBatches(() -> {
      recover(new KnownState(revision + RevisionSkip.MARGIN, null, 0, true, 0, "the source"));
      return skipAtHead();
    });
  }

  private Optional<RevisionSkip> skipAtHead() {
    return Optional.ofNullable(lastSkip())
        .filter(skip -> skip.to() == parts.state.head().revision());
  }

  /**
   * Returns the most recently skipped range of revisions, or null if the store has never skipped
   * any. May be called from any thread.
   */
  public @Nullable RevisionSkip lastSkip() {
    return failover.lastSkip();
  }

  /**
   * Returns the number of the store's {@link Epoch}, or 0 for a SQLite file. May be called from any
   * thread.
   */
  public long epoch() {
    return failover.epoch();
  }

  /**
   * Returns whether the store was missing, or its database unavailable, at the last attempt to
   * access it. May be called from any thread.
   */
  public boolean isMissing() {
    return parts.health.isMissing();
  }

  /**
   * Sets the callbacks that update this host's record of the last served state.
   *
   * @param headMoved called when the head advances; must not block
   * @param missingChanged called when {@link #isMissing} changes; may block
   */
  public void observe(Runnable headMoved, Runnable missingChanged) {
    parts.headMoved = headMoved;
    parts.health.whenMissingChanges(missingChanged);
  }
}
