package dev.rowan.store.quota;

import org.jspecify.annotations.Nullable;

/**
 * Defines, for each kind of write, how full the store may get before that write is refused. An
 * offender is a key owner whose growth has filled the store. Its growth is stopped below {@link
 * QuotaLevel#WRITES_END}, so that the reserve, which is the part of the quota above that level,
 * remains available to other key owners.
 */
enum Allowance {
  /** A regular write, without a quota exemption, to a key prefix that isn't being restricted. */
  ORDINARY(QuotaLevel.WRITES_END, QuotaLevel.WRITES_END),

  /**
   * A non-exempt write to a key prefix that has grown too much, but only through old revisions that
   * the next compaction will free.
   */
  CHURN(QuotaLevel.CROWDED, QuotaLevel.WRITES_END),

  /**
   * An exempt update to a key prefix that already has too much live data. The update may
   * permanently use more space.
   */
  OFFENDER_GROWS(QuotaLevel.CROWDED, QuotaLevel.OFFENDER_GROWTH_ENDS),

  /**
   * An exempt update that is part of a cleanup (the deletion of Kubernetes objects) and isn't
   * covered by {@link #OFFENDER_GROWS}.
   */
  CLEANUP(QuotaLevel.CROWDED, QuotaLevel.CLEANUP_ENDS),

  /** A Kubernetes Lease renewal that is part of a flood of renewals. */
  OFFENDER_RENEWS(QuotaLevel.CROWDED, QuotaLevel.FULL),

  /** A write to a Kubernetes Lease object that isn't part of a flood of renewals. */
  LEASE(QuotaLevel.FULL, QuotaLevel.FULL);

  private final QuotaLevel whileCompacting;
  private final QuotaLevel otherwise;

  Allowance(QuotaLevel whileCompacting, QuotaLevel otherwise) {
    this.whileCompacting = whileCompacting;
    this.otherwise = otherwise;
  }

  /**
   * Returns the allowance that applies to a write.
   *
   * @param blame the reason to refuse a non-exempt write, or null if there is none
   * @param offence non-null if the key's owner has filled the store, whether or not it also exceeds
   *     a prefix limit
   */
  static Allowance of(
      Exemption exemption,
      QuotaRefusals.@Nullable Reason blame,
      QuotaRefusals.@Nullable Offence offence) {
    boolean hasExcessLiveData = offence != null && !offence.inOldRevisions();
    return switch (exemption) {
      case NONE -> blame == null ? ORDINARY : CHURN;
      case TERMINATES, ENCRYPTED -> hasExcessLiveData ? OFFENDER_GROWS : CLEANUP;
      case SHRINKS, DELETES -> CLEANUP;
      case LEASE -> blame == null ? LEASE : OFFENDER_RENEWS;
    };
  }

  /**
   * Returns the level at which this kind of write starts to be delayed or refused.
   *
   * @param compacting whether an urgent compaction can free space
   */
  QuotaLevel cutoff(boolean compacting) {
    return compacting ? whileCompacting : otherwise;
  }
}
