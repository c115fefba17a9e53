package dev.rowan.dialects.sql;

import java.time.Duration;

/**
 * The statements that the build renders, because a server runs them before its first request or
 * without a history. {@link StatementRenderer} builds them. Each comment names the parameters in
 * their order.
 */
public enum Rendered {
  /** Selects the meta rows that aren't removed, by bucket and id in byte order. */
  LIVE_META,
  /** Selects the meta rows that changed after a position. */
  META_AFTER,
  /** Selects {@link #LOAD_ROWS} rows after an id, with the lengths of their values. */
  KEYS_AFTER,
  /** Selects {@link #VALUE_ROWS} rows after an id. */
  ROWS_AFTER,
  /** Selects the rows after one id and up to another. */
  ROWS_BETWEEN,
  /** Selects id and size of {@link #LOAD_ROWS} rows after one id and up to another. */
  LENGTHS_BETWEEN,
  /** Counts the rows after one id and up to another. */
  COUNT_BETWEEN,

  /** Counts the rows of {@link #LIVE_META}. */
  COUNT_LIVE_META,

  /** Counts the rows of {@link #META_AFTER}. */
  COUNT_META_AFTER,

  /** Selects rows with the lengths of their values. A list of ids replaces the only parameter. */
  BARE_ROWS,

  /** Selects position, revision, compact revision and token of the newest head. */
  NEWEST_HEAD,
  /** Selects the cluster ID of a server's store. */
  CLUSTER_ID,
  /** Selects the key of the oldest row. */
  FIRST_KEY,
  /** Selects the meta rows of one bucket that aren't removed. */
  META_IN_BUCKET,
  /** Counts the keys that aren't deleted. Reads the whole log. */
  COUNT_KEYS,

  /** Selects the greatest position of a server's heads. */
  NEWEST_POSITION,
  /** Deletes a server's heads after one position and up to another. */
  DELETE_HEADS,
  /** Selects {@link #HEADS} of a server's heads after a position, as {@link #NEWEST_HEAD} does. */
  HEADS_AFTER,
  /** Deletes the meta rows that changed after one position and up to another, in one bucket. */
  DELETE_META_BETWEEN,
  /** Sets a meta row at the first position: bucket, id, content, and the content again. */
  PUT_META,
  /** Raises the newest revision of which a server has deleted a row. */
  RAISE_PRUNED,
  /** Selects the time of the newest heartbeat of any instance. */
  NEWEST_HEARTBEAT,
  /** Selects a server's schema version. */
  SCHEMA_VERSION,
  /** Adds a number to a server's schema version, if that is above one number and up to another. */
  MOVE_SCHEMA_VERSION,
  /** Inserts or renews an instance: id, member id, name, client URLs, and the URLs again. */
  ANNOUNCE,
  /** Deletes instances that were last seen a day ago, or in the future: the clock was set back. */
  FORGET_INSTANCES,
  /** Selects the live instances and the one with an id, in the order in which they joined. */
  LIVE_INSTANCES,
  /** Deletes the instance with an id. */
  LEAVE,

  /** Selects the greatest id of the log. */
  NEWEST_ID,
  /** Selects the last id of the rows after one id and up to another, of so many rows at most. */
  LAST_OF_NEXT_IDS,
  /** Selects the rows with small values after one id and up to another. */
  SMALL_ROWS,
  /** Deletes those rows. */
  DELETE_SMALL_ROWS,

  /** Stores the time of a revision: the revision, and the time. Stored times ascend. */
  MOMENT,
  /** Stores that the times are unknown from a revision on, unless that holds already. */
  UNKNOWN_MOMENT,
  /** Notes in the history what was pruned by an instance that didn't know of it. */
  SETTLE_HISTORY,
  /** Notes in the history that no row is missing up to a revision. */
  SKIP_HISTORY,
  /** Selects the prefixes that the history excludes. */
  EXCLUDED,
  /** Sets these prefixes. */
  EXCLUDE,
  /** Lets the history begin again at the compact revision. */
  RESTART_HISTORY,

  /** Selects the greatest id of kine's table. */
  KINE_NEWEST_ID,
  /** Selects the id of the newest put by a client in kine's table. */
  KINE_NEWEST_PUT;

  /** Heads of one query. An instance that is further behind cannot replay what it reads. */
  public static final int HEADS = 10_000;

  /** Rows of one query without values. */
  public static final int LOAD_ROWS = 10_000;

  /** Rows of one query with values: up to 96 MB, as etcd's default limit allows 1.5 MiB a row. */
  public static final int VALUE_ROWS = 64;

  /** Time after its last announcement at which an instance counts as gone. */
  public static final Duration INSTANCE_LIVES = Duration.ofSeconds(10);
}
