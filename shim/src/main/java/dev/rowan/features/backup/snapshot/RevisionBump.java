package dev.rowan.features.backup.snapshot;

import dev.rowan.base.command.CommandException;
import dev.rowan.dialects.RowId;
import dev.rowan.store.model.RevisionSkip;
import java.time.Duration;
import java.time.Instant;

/**
 * How far a restore raises the revision. A raised store is also compacted, so that clients that
 * have seen later revisions read everything again.
 */
public sealed interface RevisionBump {
  /** Keeps the revisions, as a migration does. */
  Fixed NONE = new Fixed(0, 0);

  /**
   * Determines the amount, before anything is restored.
   *
   * @param saved the time of the restored state
   * @throws CommandException if the operator must choose the amount
   */
  Fixed resolve(Instant saved) throws CommandException;

  /**
   * Takes into account that the source has a later state than the restored one, as an archive does
   * after an earlier restore.
   */
  RevisionBump above(long newest, long restored);

  /**
   * Adds an amount to the restored revision.
   *
   * @param servedRevision a revision that clients are known to have seen, to which the amount is
   *     added instead if it is higher
   */
  record Fixed(long amount, long servedRevision) implements RevisionBump {
    @Override
    public Fixed resolve(Instant saved) {
      return this;
    }

    @Override
    public RevisionBump above(long newest, long restored) {
      return this;
    }

    /** Returns the revision at which a store continues after it was restored to the given one. */
    public long apply(long revision) throws CommandException {
      long newest = Math.max(revision, servedRevision);
      if (amount > RowId.REVISION_MAX - newest) {
        throw new CommandException(
            "--bump-revision is too large: the highest possible revision is " + RowId.REVISION_MAX);
      }
      return newest + amount;
    }
  }

  /**
   * Follows the rule of {@code rowan bump}.
   *
   * @param servedRevision as in {@link Fixed}
   * @param severalMembers whether other members are restored too. Each would derive a different
   *     amount from its clock, so the operator must pass the same number to all of them
   * @param lead how far the source's latest revision is ahead of the restored one
   */
  record Derived(long servedRevision, boolean severalMembers, long lead) implements RevisionBump {
    @Override
    public RevisionBump above(long newest, long restored) {
      return new Derived(
          Math.max(servedRevision, newest), severalMembers, Math.max(0, newest - restored));
    }

    @Override
    public Fixed resolve(Instant saved) throws CommandException {
      Duration age = Duration.between(saved, Instant.now());
      long amount = RevisionSkip.MARGIN + RevisionSkip.amount(age, servedRevision);
      if (severalMembers) {
        throw new CommandException(
            ("all members must raise the revision by the same number, so that clients read"
                    + " everything again. Add --bump-revision %s on every member. For a migration"
                    + " from a store that has had no writes since, --bump-revision 0 keeps the"
                    + " revisions")
                .formatted(amount + lead));
      }
      return new Fixed(amount, servedRevision);
    }
  }
}
