package dev.rowan.dialects.sql;

import java.time.Duration;

/**
 * The statements that are rendered at build time, so that running them doesn't load jOOQ. These are
 * the statements that Rowan needs at startup or for a store without a history. {@link
 * StatementRenderer} defines them. Each comment mentions the statement's parameters in order.
 */
public enum RenderedStatement {
  /** Selects the meta rows that haven't been deleted, ordered bytewise by bucket and ID. */
  LIVE_META,
  /** Selects the meta rows that changed after a position. */
  META_AFTER,
  /**
   * Selects up to {@link #LOAD_ROWS} rows after a given ID, with each value replaced by its length.
   */
  KEYS_AFTER,
  /** Like {@link #KEYS_AFTER}, but a key is null if it is longer than the first parameter. */
  SHORT_KEYS_AFTER,
  /**
   * Like {@link #KEYS_AFTER}, but a second parameter limits the total size of all keys except the
   * last. It takes three times as long.
   */
  LONG_KEYS_AFTER,
  /** Selects up to {@link #VALUE_ROWS} rows after an ID. */
  ROWS_AFTER,
  /** Selects the rows in the ID range (after, through]. */
  ROWS_BETWEEN,
  /**
   * Selects the ID and size of at most {@link #LOAD_ROWS} rows in the ID range (after, through].
   */
  LENGTHS_BETWEEN,
  /** Counts the rows in the ID range (after, through]. */
  COUNT_BETWEEN,

  /** Counts the rows that {@link #LIVE_META} selects. */
  COUNT_LIVE_META,

  /** Counts the rows that {@link #META_AFTER} selects. */
  COUNT_META_AFTER,

  /**
   * Selects rows with each value replaced by its length. The caller replaces the only parameter
   * with a list of IDs.
   */
  BARE_ROWS,

  /** Selects the position, revision, compact revision and token of the latest head. */
  NEWEST_HEAD,
  /** Selects the cluster ID of a store on a database server. */
  CLUSTER_ID,
  /** Selects the key of the oldest row. */
  FIRST_KEY,
  /** Selects the meta rows of one bucket that haven't been deleted. */
  META_IN_BUCKET,
  /** Counts the keys that aren't deleted. This scans the entire log. */
  COUNT_KEYS,

  /** Selects the highest position in the head table on a database server. */
  NEWEST_POSITION,
  /** Deletes the heads in the position range (after, through], on a database server. */
  DELETE_HEADS,
  /**
   * Selects up to {@link #HEADS} heads after a position on a database server, with the same columns
   * as {@link #NEWEST_HEAD}.
   */
  HEADS_AFTER,
  /**
   * Deletes the meta rows that changed in the position range (after, through] and belong to a given
   * bucket.
   */
  DELETE_META_BETWEEN,
  /**
   * Inserts or updates a meta row at the log's first position. The parameters are the bucket, the
   * ID and the content, which is passed twice.
   */
  PUT_META,
  /**
   * Advances the pruned revision (the highest revision from which a row has been deleted) on a
   * database server.
   */
  RAISE_PRUNED,
  /** Selects the time of the latest heartbeat of any instance. */
  NEWEST_HEARTBEAT,
  /** Selects the schema version of a store on a database server. */
  SCHEMA_VERSION,
  /**
   * Adds a number to the schema version, provided that the version is in the range (lower, upper].
   */
  MOVE_SCHEMA_VERSION,
  /**
   * Inserts an instance or renews its heartbeat. The parameters are the ID, the member ID, the name
   * and the client URLs. The URLs are passed twice.
   */
  ANNOUNCE,
  /**
   * Deletes instances whose last heartbeat is over a day old or in the future. A future heartbeat
   * means that the clock was set back.
   */
  FORGET_INSTANCES,
  /**
   * Selects the live instances plus the instance with the given ID, in the order in which they
   * joined.
   */
  LIVE_INSTANCES,
  /** Deletes the instance with the given ID. */
  LEAVE,

  /** Selects the highest row ID in the log. */
  NEWEST_ID,
  /** Selects the highest ID among the first N rows in the ID range (after, through]. */
  LAST_OF_NEXT_IDS,
  /** Selects the rows in the ID range (after, through] that have small values. */
  SMALL_ROWS,
  /** Deletes the rows that {@link #SMALL_ROWS} selects. */
  DELETE_SMALL_ROWS,

  /**
   * Stores the timestamp of a revision, keeping the stored timestamps in ascending order. The
   * parameters are the revision and the timestamp.
   */
  MOMENT,
  /**
   * Records that timestamps are unknown from a revision onwards, unless that is already the case.
   */
  UNKNOWN_MOMENT,
  /**
   * Updates the history's state to account for rows pruned by an instance that was unaware of the
   * history.
   */
  SETTLE_HISTORY,
  /** Records in the history's state that no rows are missing up to a revision. */
  SKIP_HISTORY,
  /** Selects the prefixes that the history excludes, its start, and the compact revision. */
  EXCLUDED,
  /** Sets the prefixes that the history excludes, if they equal the second parameter. */
  EXCLUDE,
  /** Marks the history as complete only from the compact revision onwards. */
  RESTART_HISTORY,

  /** Selects the highest ID in kine's table. */
  KINE_NEWEST_ID,
  /** Selects the ID of the latest put by a client in kine's table. */
  KINE_NEWEST_PUT;

  /**
   * The maximum number of heads per query. An instance that lags by more batches can still read
   * their changes, but can't append those batches again if a failover loses them.
   */
  public static final int HEADS = 10_000;

  /** The maximum number of rows for a query that doesn't read values. */
  public static final int LOAD_ROWS = 10_000;

  /** The number of rows that a query for changes may read beyond the end of a page. */
  public static final int VALUE_ROWS = 64;

  /** How long an instance is considered alive after its last heartbeat. */
  public static final Duration INSTANCE_TTL = Duration.ofSeconds(10);
}
