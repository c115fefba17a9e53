package dev.rowan.store;

import static java.util.Objects.requireNonNull;

import dev.rowan.dialects.LogException;
import dev.rowan.dialects.MetaRow;
import dev.rowan.dialects.MetaRows;
import dev.rowan.dialects.failover.RewindableLog;
import dev.rowan.store.failover.Failover;
import dev.rowan.store.model.FollowRows;
import dev.rowan.store.model.KnownState;
import dev.rowan.store.model.RevisionSkip;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/** Connects a {@link Store} with the records of it that are kept outside its database. */
public final class LostWrites {
  /** More revisions than a source issues while it is copied; the default of {@code rowan bump}. */
  private static final long UNSEEN_REVISIONS = 1_000_000_000;

  private final StoreParts parts;
  private final Failover failover;

  LostWrites(StoreParts parts, Failover failover) {
    this.parts = parts;
    this.failover = failover;
  }

  /**
   * Raises the revision of a store that no instance serves, and compacts it there. Blocks.
   *
   * @param recorded the newest state that this machine has served; null if it is unknown
   * @throws IllegalArgumentException if the store follows another one, or the amount is too large
   */
  public static RevisionSkip bump(RewindableLog log, long amount, @Nullable KnownState recorded)
      throws LogException {
    MetaRow ownership = MetaRows.read(log).find(FollowRows.BUCKET, FollowRows.OWNERSHIP);
    boolean follows =
        ownership != null
            && !FollowRows.owns(FollowRows.ownership(requireNonNull(ownership.blob())));
    boolean lostSwitch =
        recorded != null && recorded.owner() && recorded.revision() > log.head().revision();
    if (follows && !lostSwitch && !Failover.hasReportedLoss(log)) {
      throw new IllegalArgumentException(
          "the store follows another one, and must keep that one's revisions. If this copy is older"
              + " than rowan switch, run rowan switch --force first");
    }
    return Failover.bump(log, amount, recorded);
  }

  /**
   * Makes sure that the store reuses no revision, before its start. Blocks, and may wait some
   * seconds for other instances.
   *
   * @param recorded the newest state that this machine has served; null if it is unknown
   * @throws LogException.Corrupt if writes may be lost, and the store must not continue then
   */
  public void recover(@Nullable KnownState recorded) throws LogException {
    if (recorded != null) {
      failover.require(recorded);
    }
    parts.sequencer.recover();
  }

  /** Does the same in a running store. Any thread. */
  public CompletableFuture<?> recoverSoon(KnownState recorded) {
    return parts.sequencer.runBetweenBatches(() -> {
      recover(recorded);
      return recorded;
    });
  }

  /**
   * Raises the revision of a follower whose database has ever changed its timeline, because it may
   * have lost an earlier switch and the revisions after it. Any thread.
   *
   * @return the skip, if no write has followed it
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

  /** Raises a follower's revision far beyond one that its source has passed. Any thread. */
  public CompletableFuture<Optional<RevisionSkip>> skipPast(long revision) {
    return parts.sequencer.runBetweenBatches(() -> {
      recover(new KnownState(revision + UNSEEN_REVISIONS, null, 0, true, 0, "the source"));
      return skipAtHead();
    });
  }

  private Optional<RevisionSkip> skipAtHead() {
    return Optional.ofNullable(lastSkip())
        .filter(skip -> skip.to() == parts.state.head().revision());
  }

  /** Null if the store has never skipped revisions. Any thread. */
  public @Nullable RevisionSkip lastSkip() {
    return failover.lastSkip();
  }

  /** The number of the store's {@link Epoch}; 0 for a file. Any thread. */
  public long epoch() {
    return failover.epoch();
  }

  /** Whether the store was gone, or its database unavailable, at the last attempt. Any thread. */
  public boolean isMissing() {
    return failover.isMissing();
  }

  /**
   * Sets who keeps the local record.
   *
   * @param headMoved must not block
   * @param missingChanged may block
   */
  public void observe(Runnable headMoved, Runnable missingChanged) {
    parts.headMoved = headMoved;
    failover.whenMissingChanges(missingChanged);
  }
}
