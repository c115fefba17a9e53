package dev.rowan.features.history;

import com.google.protobuf.ByteString;
import dev.rowan.base.etcd.EtcdError;
import dev.rowan.base.etcd.KeyRange;
import dev.rowan.dialects.Head;
import dev.rowan.dialects.History;
import dev.rowan.dialects.LogException;
import dev.rowan.dialects.RevisionLog;
import dev.rowan.proto.rowanpb.ExcludedKeys;
import dev.rowan.proto.rowanpb.HistoryActivityRequest;
import dev.rowan.proto.rowanpb.HistoryActivityResponse;
import dev.rowan.proto.rowanpb.Moment;
import dev.rowan.store.host.Clock;
import dev.rowan.store.index.ClusterPrefix;
import dev.rowan.store.index.KeyIndexView;
import dev.rowan.store.model.HistoryConfig;
import dev.rowan.store.model.HistoryExclusions;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.Arrays;
import java.util.List;
import java.util.function.ToLongFunction;
import org.jspecify.annotations.Nullable;

/**
 * Converts between timestamps and revisions, and rejects points in time that precede the start of
 * the history. Blocks on the database. Thread-safe.
 */
final class RevisionTimes {
  /** The revision of an empty store. */
  private static final long FIRST = 1;

  /** The maximum number of intervals in an activity response. Each interval costs one query. */
  private static final int STEPS_MAX = 60;

  /**
   * The fraction of the retention period that counts as all of it. The instance that deletes rows
   * may have a slightly different clock.
   */
  private static final double FULL_REACH = 0.99;

  private final RevisionLog log;
  private final Clock clock;
  private final @Nullable HistoryConfig config;

  /**
   * Creates the converter.
   *
   * @param config null if rows aren't being added to the history
   */
  RevisionTimes(RevisionLog log, @Nullable HistoryConfig config, Clock clock) {
    this.clock = clock;
    this.log = log;
    this.config = config;
  }

  /**
   * Resolves a requested point in time to a revision.
   *
   * @param view the current view of the index
   */
  long revision(Moment asked, KeyIndexView view) throws LogException {
    if (asked.getRevision() < 0 || asked.getTimeMs() < 0) {
      throw HistoryRejection.invalid("a revision or a time must not be negative");
    }
    boolean behind = config == null && log.mayBeBehind();
    if (asked.getRevision() > view.revision()) {
      throw behind ? beyondFileError(view) : EtcdError.FUTURE_REVISION.exception();
    }
    if (asked.getRevision() > 0) {
      return asked.getRevision();
    }
    boolean future = asked.getTimeMs() >= clock.millis();
    if (asked.getTimeMs() == 0 || (future && !behind)) {
      return view.revision();
    }
    History history = log.history();
    if (history == null) {
      throw HistoryRejection.outOfRange(
          "this store has no timestamps for its revisions. Start the server with "
              + "--history-retention, or specify a revision");
    }
    long found = history.revisionAt(Instant.ofEpochMilli(asked.getTimeMs()));
    if (found == 0) {
      return resolveBeforeFirstTimestamp(asked.getTimeMs(), view);
    }
    if (found < view.revision() && times(new long[] {found + 1})[0] == 0) {
      // The next revision has no timestamp, so it is unknown whether it came before or after the
      // requested time.
      throw unknown(asked.getTimeMs(), found);
    }
    if (behind && asked.getTimeMs() > times(new long[] {view.revision()})[0]) {
      throw beyondFileError(view);
    }
    return Math.min(found, view.revision());
  }

  /**
   * Returns the exclusive start revision for listing the changes since a point in time. Changes
   * from just before that time may be included.
   */
  long since(Moment asked, KeyIndexView view) throws LogException {
    long revision = revision(asked, view);
    long earlierMillis = asked.getTimeMs() - History.TIME_PRECISION.toMillis();
    if (asked.getRevision() > 0 || earlierMillis <= 0) {
      return revision;
    }
    long oldest = oldest(view);
    long earlier;
    try {
      earlier = revision(asked.toBuilder().setTimeMs(earlierMillis).build(), view);
    } catch (HistoryRejection e) {
      // The first known timestamp lies between earlierMillis and the requested time.
      earlier = firstAfter(earlierMillis, oldest, revision) - 1;
    }
    return Math.min(revision, Math.max(earlier, oldest));
  }

  private HistoryRejection beyondFileError(KeyIndexView view) throws LogException {
    return HistoryRejection.invalid(
        "this quorum member's file ends at revision "
            + formatRevision(view.revision())
            + ", and other members may have later revisions. Specify that revision or an "
            + "earlier point in time");
  }

  private static HistoryRejection unknown(long timeMillis, long revision) {
    return HistoryRejection.outOfRange(
        "the store doesn't know which revision it had at "
            + time(timeMillis)
            + ": specify a revision, such as "
            + revision);
  }

  /**
   * Resolves a time that precedes all known timestamps. The result is the revision of the empty
   * store, provided that the time of the first write is known. That time is unknown if history was
   * enabled later.
   */
  private long resolveBeforeFirstTimestamp(long timeMillis, KeyIndexView view) throws LogException {
    long oldest = oldest(view);
    long first = Math.max(oldest, FIRST + 1);
    if (first > view.revision()) {
      return FIRST;
    }
    if (times(new long[] {first})[0] <= timeMillis) {
      throw beforeTimestampsError(timeMillis, oldest, view.revision());
    }
    if (oldest > FIRST) {
      throw beforeHistoryError(time(timeMillis), oldest);
    }
    return FIRST;
  }

  /**
   * Returns the first revision whose timestamp is known and later than the given time, or {@code
   * newest + 1} if there is none.
   */
  private long firstAfter(long timeMillis, long oldest, long newest) throws LogException {
    long from = oldest;
    long to = newest + 1;
    while (from < to) {
      long middle = (from + to) / 2;
      if (times(new long[] {middle})[0] <= timeMillis) {
        from = middle + 1;
      } else {
        to = middle;
      }
    }
    return from;
  }

  /**
   * Returns the error for a time before the first known timestamp, in a store that already had data
   * by then. The message includes that timestamp.
   */
  private HistoryRejection beforeTimestampsError(long timeMillis, long oldest, long newest)
      throws LogException {
    long from = firstAfter(0, oldest, newest);
    return from > newest
        ? unknown(timeMillis, oldest)
        : HistoryRejection.outOfRange(
            "the store doesn't know which revision it had at "
                + time(timeMillis)
                + ": its history has timestamps from revision "
                + formatRevision(from)
                + " on");
  }

  /** Returns the oldest revision whose state is complete, apart from excluded keys. */
  long oldest(KeyIndexView view) throws LogException {
    return oldest(view.compactRevision(), History.State::completeFrom);
  }

  /** Like {@link #oldest(KeyIndexView)}, for a range whose keys may have a shorter history. */
  long oldest(KeyIndexView view, KeyRange range) throws LogException {
    return oldest(
        view.compactRevision(),
        state ->
            state.gaps().stream()
                .filter(gap -> delays(gap, range))
                .mapToLong(History.Gap::until)
                .reduce(state.completeFrom(), Math::max));
  }

  private static boolean delays(History.Gap gap, KeyRange range) {
    return switch (gap.kind()) {
      case SHORTENED -> HistoryExclusions.overlaps(range, gap.prefix());
      case OMITTED -> HistoryExclusions.within(range, gap.prefix());
      case OMITTED_KEY -> range.equals(KeyRange.of(gap.prefix(), ByteString.EMPTY));
    };
  }

  /**
   * Measures how far back the history reaches for all clusters. The oldest revision has a timestamp
   * only if the history has recorded it, and has therefore lost whatever it had recorded before.
   */
  HistoryReach reach(Head head) throws LogException {
    long oldest = oldest(head.compactRevision(), History.State::unshortenedFrom);
    long lostMillis = oldest > FIRST ? times(new long[] {oldest})[0] : 0;
    if (lostMillis > 0 && config != null) {
      long ageMillis = clock.millis() - lostMillis;
      return new HistoryReach(lostMillis, ageMillis < FULL_REACH * config.retention().toMillis());
    }
    long first = firstAfter(0, oldest, head.revision());
    return new HistoryReach(first > head.revision() ? 0 : times(new long[] {first})[0], false);
  }

  private long oldest(long compactRevision, ToLongFunction<History.State> start)
      throws LogException {
    History history = log.history();
    long inLog = Math.max(FIRST, compactRevision);
    return history == null ? inLog : Math.clamp(start.applyAsLong(history.state()), FIRST, inLog);
  }

  /**
   * Rejects a revision whose rows may have expired. Call this after reading the rows, because rows
   * can expire during the read.
   */
  void requireRetained(long revision, KeyRange range, KeyIndexView view) throws LogException {
    if (revision >= view.compactRevision()) {
      return;
    }
    History history = log.history();
    if (history != null && new HistoryExclusions(history.state().excluded()).excludes(range)) {
      throw HistoryRejection.outOfRange(
          "the history of these keys is not kept: they are too long, or match "
              + "--history-exclude. The oldest revision that can be read is "
              + view.compactRevision());
    }
    long oldest = oldest(view, range);
    if (revision < oldest) {
      throw beforeHistoryError("revision " + revision, oldest);
    }
  }

  private HistoryRejection beforeHistoryError(String asked, long oldest) throws LogException {
    return HistoryRejection.outOfRange(
        asked
            + " is before the start of the history, which is complete from revision "
            + formatRevision(oldest)
            + " on"
            + (config == null ? ". Start the server with --history-retention to keep more" : ""));
  }

  /** Formats a revision, including its timestamp if that is known. */
  private String formatRevision(long revision) throws LogException {
    long millis = times(new long[] {revision})[0];
    return revision + (millis == 0 ? "" : " (" + time(millis) + ")");
  }

  private static String time(long millis) {
    return Instant.ofEpochMilli(millis).truncatedTo(ChronoUnit.SECONDS).toString();
  }

  /**
   * Returns the timestamps of the given revisions in milliseconds since 1970, with 0 for unknown.
   * Timestamps in the future are treated as unknown, because they come from a clock that was wrong
   * after a boot. {@link HistoryExpiry} clears them once the clock is reliable again.
   */
  long[] times(long[] revisions) throws LogException {
    History history = log.history();
    if (history == null) {
      return new long[revisions.length];
    }
    long future = clock.millis() + History.CLOCK_SKEW_MAX.toMillis();
    return Arrays.stream(history.times(revisions)).map(time -> time > future ? 0 : time).toArray();
  }

  /**
   * Returns the prefixes excluded from the history if the given revision has been compacted, and an
   * empty list otherwise.
   */
  List<ByteString> lostPrefixes(long revision, KeyIndexView view) throws LogException {
    History history = log.history();
    return history == null || revision >= view.compactRevision()
        ? List.of()
        : HistoryExclusions.of(history, revision, KeyRange.all()).excluded();
  }

  /** Returns the exclusions that concern a range. Those of other tenants stay private. */
  ExcludedKeys excluded(long revision, KeyRange range, KeyIndexView view) throws LogException {
    History history = log.history();
    if (history == null) {
      return ExcludedKeys.getDefaultInstance();
    }
    // A cluster's prefixes are stored only once one of their rows has been dropped.
    ByteString root = ClusterPrefix.orDefault(ByteString.copyFrom(range.from()), view);
    return HistoryExclusions.of(history, revision, range)
        .and(config == null ? List.of() : config.excludedWith(root))
        .overlapping(range)
        .message();
  }

  /**
   * Returns the revisions at regular time intervals, starting no earlier than the first known
   * timestamp.
   */
  HistoryActivityResponse.Builder activity(HistoryActivityRequest request, KeyIndexView view)
      throws LogException {
    HistoryActivityResponse.Builder response = HistoryActivityResponse.newBuilder();
    History history = log.history();
    if (history == null) {
      return response;
    }
    response.setBytes(history.state().bytes());
    long first = firstAfter(0, oldest(view), view.revision());
    if (first > view.revision()) {
      return response;
    }
    long firstMillis = times(new long[] {first})[0];
    response.setOldest(Moment.newBuilder().setRevision(first).setTimeMs(firstMillis));
    long now = Math.max(firstMillis, clock.millis());
    long until =
        request.getUntilMs() == 0 ? now : Math.clamp(request.getUntilMs(), firstMillis, now);
    long since = Math.clamp(request.getSinceMs(), firstMillis, until);
    long steps = Math.clamp((until - since) / History.TIME_PRECISION.toMillis(), 1, STEPS_MAX);
    for (int step = 0; step <= steps; step++) {
      long millis = since + (until - since) * step / steps;
      long revision =
          step == 0 && since == firstMillis
              ? first
              : history.revisionAt(Instant.ofEpochMilli(millis));
      response
          .addMomentsBuilder()
          .setTimeMs(millis)
          .setRevision(Math.clamp(revision, first, view.revision()));
    }
    return response;
  }
}
