package dev.rowan.store.history;

import com.google.protobuf.ByteString;
import dev.rowan.base.etcd.EtcdError;
import dev.rowan.base.etcd.KeyRange;
import dev.rowan.dialects.History;
import dev.rowan.dialects.LogException;
import dev.rowan.dialects.RevisionLog;
import dev.rowan.proto.rowanpb.HistoryActivityRequest;
import dev.rowan.proto.rowanpb.HistoryActivityResponse;
import dev.rowan.proto.rowanpb.Moment;
import dev.rowan.store.index.KeyIndexView;
import dev.rowan.store.model.HistoryConfig;
import dev.rowan.store.model.HistoryExclusions;
import dev.rowan.store.model.HistoryRejection;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.Arrays;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Converts between times and revisions. Rejects moments before the history begins. Blocks on the
 * database. Any thread.
 */
final class Moments {
  /** The revision of an empty store. */
  private static final long FIRST = 1;

  /** Most steps of the activity. Each takes a query. */
  private static final int STEPS_MAX = 60;

  private final RevisionLog log;
  private final @Nullable HistoryConfig config;

  /**
   * Creates the converter.
   *
   * @param config null if the history gets no more rows
   */
  Moments(RevisionLog log, @Nullable HistoryConfig config) {
    this.log = log;
    this.config = config;
  }

  /**
   * Resolves a requested moment to a revision.
   *
   * @param view must be current
   */
  long revision(Moment asked, KeyIndexView view) throws LogException {
    if (asked.getRevision() < 0 || asked.getTimeMs() < 0) {
      throw HistoryRejection.invalid("a revision or a time is above 0");
    }
    boolean behind = config == null && log.mayBeBehind();
    if (asked.getRevision() > view.revision()) {
      throw behind ? afterLast(view) : EtcdError.FUTURE_REVISION.exception();
    }
    if (asked.getRevision() > 0) {
      return asked.getRevision();
    }
    boolean future = asked.getTimeMs() >= System.currentTimeMillis();
    if (asked.getTimeMs() == 0 || (future && !behind)) {
      return view.revision();
    }
    History history = log.history();
    if (history == null) {
      throw HistoryRejection.outOfRange(
          "this store has no times of its revisions. Start the server with --history-retention, or"
              + " name a revision");
    }
    long found = history.revisionAt(Instant.ofEpochMilli(asked.getTimeMs()));
    if (found == 0) {
      return beforeAll(asked.getTimeMs(), view);
    }
    if (found < view.revision() && times(new long[] {found + 1})[0] == 0) {
      throw unknown(asked.getTimeMs(), found); // later revisions may be just as old
    }
    if (behind && asked.getTimeMs() > times(new long[] {view.revision()})[0]) {
      throw afterLast(view);
    }
    return Math.min(found, view.revision());
  }

  /**
   * The revision after which changes since a moment begin. They may include changes from just
   * before the moment.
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
      earlier = firstAfter(earlierMillis, oldest, revision) - 1; // known times begin in between
    }
    return Math.min(revision, Math.max(earlier, oldest));
  }

  private HistoryRejection afterLast(KeyIndexView view) throws LogException {
    return HistoryRejection.invalid(
        "this file of a quorum's member ends with revision "
            + dated(view.revision())
            + ", and the others may have later ones. Name that revision or an earlier moment");
  }

  private static HistoryRejection unknown(long timeMillis, long revision) {
    return HistoryRejection.outOfRange(
        "the store doesn't know which revision it had at "
            + time(timeMillis)
            + ": name a revision, such as "
            + revision);
  }

  /**
   * Resolves a time before all known times. Returns the empty store's revision if the time of the
   * first write is known. That time is unknown if the store is older than its history.
   */
  private long beforeAll(long timeMillis, KeyIndexView view) throws LogException {
    long oldest = oldest(view);
    long first = Math.max(oldest, FIRST + 1);
    if (first > view.revision()) {
      return FIRST;
    }
    if (times(new long[] {first})[0] <= timeMillis) {
      throw beforeTimes(timeMillis, oldest, view.revision());
    }
    if (oldest > FIRST) {
      throw tooEarly(time(timeMillis), oldest);
    }
    return FIRST;
  }

  /** Finds the first revision with a later known time; {@code newest + 1} if there is none. */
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

  /** A rejection that names the first known time. The store is older than that time. */
  private HistoryRejection beforeTimes(long timeMillis, long oldest, long newest)
      throws LogException {
    long from = firstAfter(0, oldest, newest);
    return from > newest
        ? unknown(timeMillis, oldest)
        : HistoryRejection.outOfRange(
            "the store doesn't know which revision it had at "
                + time(timeMillis)
                + ": its history has times from revision "
                + dated(from)
                + " on");
  }

  /** The oldest revision that is complete, except for excluded keys. */
  long oldest(KeyIndexView view) throws LogException {
    History history = log.history();
    long inLog = Math.max(FIRST, view.compactRevision());
    return history == null ? inLog : Math.clamp(history.state().completeFrom(), FIRST, inLog);
  }

  /**
   * Rejects a revision whose rows may have expired. Call it after reading the rows, because rows
   * can expire during the read.
   */
  void requireRetained(long revision, KeyRange range, KeyIndexView view) throws LogException {
    if (revision >= view.compactRevision()) {
      return;
    }
    History history = log.history();
    if (history != null && HistoryExclusions.of(history).excludes(range)) {
      throw HistoryRejection.outOfRange(
          "the history of these keys is not kept: they are too long, or --history-exclude has them."
              + " The oldest revision that can be read is "
              + view.compactRevision());
    }
    long oldest = oldest(view);
    if (revision < oldest) {
      throw tooEarly("revision " + revision, oldest);
    }
  }

  private HistoryRejection tooEarly(String asked, long oldest) throws LogException {
    return HistoryRejection.outOfRange(
        asked
            + " is before the history, which is complete from revision "
            + dated(oldest)
            + " on"
            + (config == null ? ". Start the server with --history-retention to keep more" : ""));
  }

  /** A revision, with its time if that is known. */
  private String dated(long revision) throws LogException {
    long millis = times(new long[] {revision})[0];
    return revision + (millis == 0 ? "" : " (" + time(millis) + ")");
  }

  private static String time(long millis) {
    return Instant.ofEpochMilli(millis).truncatedTo(ChronoUnit.SECONDS).toString();
  }

  /**
   * The times of revisions, in milliseconds since 1970; 0 if unknown. Times in the future count as
   * unknown: a clock that was ahead after a boot stored them. {@link HistoryExpiry} clears them
   * once it trusts the clock again.
   */
  long[] times(long[] revisions) throws LogException {
    History history = log.history();
    if (history == null) {
      return new long[revisions.length];
    }
    long future = System.currentTimeMillis() + History.CLOCKS_DIFFER_MAX.toMillis();
    return Arrays.stream(history.times(revisions)).map(time -> time > future ? 0 : time).toArray();
  }

  /** The excluded prefixes, if a compaction has passed a revision. */
  List<ByteString> lostPrefixes(long revision, KeyIndexView view) throws LogException {
    History history = log.history();
    return history == null || revision >= view.compactRevision()
        ? List.of()
        : history.state().excluded();
  }

  /** The revisions at even steps in time, from the first known time at the earliest. */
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
    long now = Math.max(firstMillis, System.currentTimeMillis());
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
