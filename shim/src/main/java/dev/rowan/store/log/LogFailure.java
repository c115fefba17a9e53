package dev.rowan.store.log;

import dev.rowan.dialects.LogException;

/** What a {@link LogException} means for the store. */
enum LogFailure {
  /** Another instance has appended, and its batches must be read first. */
  STALE,
  /** The database server has changed or has lost writes, so a recovery must run first. */
  DISRUPTED,
  /** The call had no effect, and may succeed later. */
  UNAVAILABLE,
  /** The batch may or may not be in the log. */
  UNKNOWN,
  FULL,
  /** The database will never accept something in the batch. */
  REFUSED,
  /** The store must stop. */
  FATAL;

  static LogFailure of(LogException e) {
    return switch (e) {
      case LogException.Conflict _, LogException.Pruned _ -> STALE;
      case LogException.ServerChanged _, LogException.Rewound _ -> DISRUPTED;
      case LogException.Unavailable _ -> UNAVAILABLE;
      case LogException.UnknownOutcome _ -> UNKNOWN;
      case LogException.Full _ -> FULL;
      case LogException.Rejected _ -> REFUSED;
      case LogException.Corrupt _ -> FATAL;
    };
  }

  /** Returns whether the store's own state is outdated, while the log works. */
  boolean isResolvedByReading() {
    return this == STALE || this == DISRUPTED;
  }
}
