package dev.rowan.dialects;

/**
 * Checks that rows arrive in id order and that no revision is missing. Not thread safe.
 *
 * <p>For example, {@code new ContinuityCheck(7)} accepts rows with the revisions 3, 5, 8, 8, 9,
 * because pruning may have left gaps up to revision 7. It rejects the sequence 3, 9.
 */
public final class ContinuityCheck {
  private final long completeAfter;
  private long lastId = -1;
  private long lastRevision;

  /**
   * @param completeAfter every revision after this one must have a row
   */
  public ContinuityCheck(long completeAfter) {
    this.completeAfter = completeAfter;
    this.lastRevision = completeAfter;
  }

  public void next(long id) throws LogException.Corrupt {
    if (id <= lastId) {
      throw new LogException.Corrupt("the log is damaged: row " + id + " follows " + lastId, null);
    }
    lastId = id;
    long revision = RowId.revision(id);
    if (revision > completeAfter) {
      if (revision > lastRevision + 1) {
        throw missing(lastRevision + 1);
      }
      lastRevision = revision;
    }
  }

  /** Checks that the last row has the revision of the head. */
  public void end(long headRevision) throws LogException.Corrupt {
    if (lastRevision < headRevision) {
      throw missing(lastRevision + 1);
    }
    if (lastId >= 0 && RowId.revision(lastId) > headRevision) {
      throw new LogException.Corrupt(
          "the log is damaged: it has a row of revision "
              + RowId.revision(lastId)
              + ", but its head is at revision "
              + headRevision,
          null);
    }
  }

  /** Returns the latest revision for which all rows are present. */
  public long revision() {
    return lastRevision;
  }

  private static LogException.Corrupt missing(long revision) {
    return new LogException.Corrupt(
        "the log is damaged: revision " + revision + " is missing. Restore a backup", null);
  }
}
