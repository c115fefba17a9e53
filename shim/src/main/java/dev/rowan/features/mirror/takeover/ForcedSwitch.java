package dev.rowan.features.mirror.takeover;

import dev.rowan.base.command.CommandException;
import dev.rowan.features.mirror.copy.EventCopier;
import dev.rowan.features.mirror.copy.Lag;
import dev.rowan.features.mirror.copy.LocalCopy;
import dev.rowan.features.mirror.copy.MirrorTiming;
import dev.rowan.features.mirror.source.BlockingCalls;
import dev.rowan.features.mirror.source.Source;
import dev.rowan.proto.rowanpb.Ownership;
import dev.rowan.proto.rowanpb.SwitchRequest;
import dev.rowan.store.LostWrites;
import dev.rowan.store.model.RevisionSkip;
import dev.rowan.store.request.Command;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Implements {@code rowan switch --force}, which makes the store the owner without fencing the
 * source. The methods block.
 */
record ForcedSwitch(
    LocalCopy copy, Source source, Lag lag, EventCopier copier, MirrorTiming timing) {
  private static final Logger log = LoggerFactory.getLogger(ForcedSwitch.class);

  /** Performs the switch, and returns the report for the operator. */
  String run(Ownership ownership, SwitchRequest request, BooleanSupplier cancelled)
      throws CommandException, InterruptedException {
    Ownership.Builder own = ownership.toBuilder().setPhase(Ownership.Phase.OWN);
    if (ownership.getPhase() == Ownership.Phase.FROZEN) {
      var _ = copy.run(new Command.MoveOwnership(ownership, own.build(), null));
      return "Rowan owns the store again. Delete any etcd cluster that was restored from it "
          + "while it was frozen";
    }
    if (ownership.getSourceAuthenticates()) {
      // The mirror has no authentication, so any client could force a switch and then read the
      // secrets that the source protected.
      throw new CommandException(
          "the source has authentication enabled, so after a switch anyone could read and write its keys. If the source is lost, stop Rowan, run rowan export on its store, and restore that file");
    }
    StoppedSource.check(source, ownership, request.getAssumeStopped());
    if (ownership.getIncomplete() && !request.getAcceptIncomplete()) {
      throw new CommandException(
          ("the mirror ends at revision %s, and may be missing later writes that Rowan "
                  + "acknowledged while the mirror was bypassed. If the source has no newer"
                  + " backup, add --accept-incomplete")
              .formatted(copy.revision()));
    }
    awaitLastEvents(cancelled);
    String lastAnswer = lag.describeLastResponse();
    Optional<RevisionSkip> skip = skipUncopiedRevisions(ownership);
    own.setTakeovers(ownership.getTakeovers() + 1).clearFence();
    long taken =
        copy.run(new Command.MoveOwnership(ownership, own.build(), null)).getTakenRevision();
    log.atWarn().addKeyValue("revision", taken).log("took over without fencing the source");
    return ("Rowan owns the store, since revision %s%s. %s. It may lack direct writes to the "
            + "source after revision %s, and leases without keys that the source granted in its "
            + "last few seconds. The source is not fenced: never start it again")
        .formatted(
            taken,
            describeOwnWrites(ownership, skip.isPresent()),
            lastAnswer,
            skip.map(RevisionSkip::from).orElse(taken));
  }

  private void awaitLastEvents(BooleanSupplier cancelled)
      throws CommandException, InterruptedException {
    do {
      TimeUnit.NANOSECONDS.sleep(timing.retry().toNanos());
      if (cancelled.getAsBoolean()) {
        throw new CommandException("cancelled");
      }
    } while (copier.isBusy());
  }

  /**
   * Bumps the revision if this store's clients may have seen revisions later than its current one.
   */
  private Optional<RevisionSkip> skipUncopiedRevisions(Ownership ownership)
      throws InterruptedException {
    LostWrites lostWrites = copy.store.lostWrites();
    if (lostWrites == null) {
      return Optional.empty();
    }
    return BlockingCalls.await(
        ownership.getIncomplete()
            ? lostWrites.skipPast(Math.max(copy.revision(), ownership.getOvertakenAt()))
            : lostWrites.skipPossibleSwitch());
  }

  private static String describeOwnWrites(Ownership ownership, boolean skipped) {
    if (ownership.getIncomplete()) {
      return ". It has raised the revision, and is missing the writes after the last mirrored "
          + "revision";
    }
    return skipped
        ? ". It has raised the revision, because a failover or a restore of its database "
            + "may have rolled back an earlier switch and the writes after it"
        : ", and has every write that it acknowledged";
  }
}
