package dev.rowan.store.quota;

import org.jspecify.annotations.Nullable;

/**
 * How far each kind of write may fill the store. Whatever can accumulate ends below {@link
 * Level#WRITES_END} for an offender, so that the other owners keep their reserve.
 */
enum Allowance {
  /** A write without an exemption, by an owner that is not refused. */
  ORDINARY(Level.WRITES_END, Level.WRITES_END),

  /** The same by an owner whose offence the next compaction will end. */
  CHURN(Level.CROWDED, Level.WRITES_END),

  /** An exempt update whose growth may stay, by an owner with too many live bytes. */
  OFFENDER_GROWS(Level.CROWDED, Level.OFFENDER_GROWTH_ENDS),

  /** Any other exempt update. */
  CLEANUP(Level.CROWDED, Level.CLEANUP_ENDS),

  /** The renewal of a Lease object, if renewals are a flood. */
  OFFENDER_RENEWS(Level.CROWDED, Level.FULL),

  /** Any other write of a Lease object. */
  LEASE(Level.FULL, Level.FULL);

  private final Level whileCompacting;
  private final Level otherwise;

  Allowance(Level whileCompacting, Level otherwise) {
    this.whileCompacting = whileCompacting;
    this.otherwise = otherwise;
  }

  /**
   * @param blame the reason for which an ordinary write would be refused; null if there is none
   * @param offence null unless the owner has filled the store. It may be over a limit too
   */
  static Allowance of(
      Exemption exemption, Refusals.@Nullable Reason blame, Refusals.@Nullable Offence offence) {
    boolean holdsTooMuch = offence != null && !offence.inOldRevisions();
    return switch (exemption) {
      case NONE -> blame == null ? ORDINARY : CHURN;
      case TERMINATES, ENCRYPTED -> holdsTooMuch ? OFFENDER_GROWS : CLEANUP;
      case SHRINKS, DELETES -> CLEANUP;
      case LEASE -> blame == null ? LEASE : OFFENDER_RENEWS;
    };
  }

  /**
   * The level from which such a write waits or is refused.
   *
   * @param compacting whether an urgent compaction can make room
   */
  Level end(boolean compacting) {
    return compacting ? whileCompacting : otherwise;
  }
}
