package dev.rowan.dialects.history;

import com.google.protobuf.ByteString;
import dev.rowan.dialects.History;
import dev.rowan.dialects.History.Gap;
import dev.rowan.dialects.sql.RenderedStatement;
import dev.rowan.dialects.sql.Sql;
import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.util.ArrayDeque;
import java.util.Collection;
import java.util.Deque;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The keys whose history is incomplete, as the column {@code history_state.excluded} lists them.
 * This class doesn't load any jOOQ classes. Not thread-safe.
 *
 * <p>Each prefix is a line. If it has a gap instead of being excluded, the next line starts with a
 * tab and describes the gap. Earlier versions take both lines for excluded prefixes, so they never
 * serve a gap as complete.
 *
 * <pre>
 * /a/events/
 * /b/
 * &lt;tab&gt;SHORTENED 4711
 * </pre>
 */
public final class Exclusions {
  private static final Logger LOG = LoggerFactory.getLogger(Exclusions.class);

  /** The capacity of the column in MySQL. */
  private static final int BYTES_MAX = 65_535;

  private static final String GAP = "\t";

  private final Set<ByteString> excluded = new LinkedHashSet<>();

  /** The end of each gap, by the gap that ends at 0. */
  private final Map<Gap, Long> gaps = new LinkedHashMap<>();

  private interface Edit {
    void apply(Exclusions stored, long compactRevision);
  }

  Exclusions(String column) {
    Deque<String> lines = new ArrayDeque<>(column.lines().toList());
    while (!lines.isEmpty()) {
      ByteString prefix = ByteString.copyFromUtf8(lines.remove());
      if (!lines.isEmpty() && lines.element().startsWith(GAP)) {
        String[] gap = lines.remove().strip().split(" ", 2);
        add(new Gap(Gap.Kind.valueOf(gap[0]), prefix, Long.parseLong(gap[1])));
      } else {
        excluded.add(prefix);
      }
    }
  }

  private void add(Gap gap) {
    gaps.merge(new Gap(gap.kind(), gap.prefix(), 0), gap.until(), Math::max);
  }

  History.State state(long completeFrom, long bytes) {
    return new History.State(completeFrom, bytes, List.copyOf(excluded), gapsAfter(completeFrom));
  }

  private List<Gap> gapsAfter(long completeFrom) {
    return gaps.entrySet().stream()
        .filter(gap -> gap.getValue() > completeFrom)
        .map(gap -> new Gap(gap.getKey().kind(), gap.getKey().prefix(), gap.getValue()))
        .toList();
  }

  private String column(long completeFrom) {
    return Stream.concat(
            excluded.stream().map(ByteString::toStringUtf8),
            gapsAfter(completeFrom).stream()
                .map(gap ->
                    gap.prefix().toStringUtf8() + "\n" + GAP + gap.kind() + " " + gap.until()))
        .collect(Collectors.joining("\n"));
  }

  /**
   * Initializes the history. Records any pruning done by an instance that retains no history, and
   * stores the excluded prefixes. The history of any other prefix that was excluded starts at the
   * compact revision.
   */
  public static void begin(Connection connection, Sql sql, List<ByteString> excluded)
      throws SQLException {
    sql.update(connection, RenderedStatement.SETTLE_HISTORY);
    update(
        connection,
        sql,
        (stored, compactRevision) -> {
          for (ByteString prefix : stored.excluded) {
            if (excluded.stream().noneMatch(prefix::startsWith)) {
              stored.add(new Gap(Gap.Kind.OMITTED, prefix, compactRevision));
            }
          }
          stored.excluded.clear();
          stored.excluded.addAll(excluded);
        });
  }

  static void exclude(Connection connection, Sql sql, Collection<ByteString> prefixes)
      throws SQLException {
    update(connection, sql, (stored, _) -> stored.excluded.addAll(prefixes));
  }

  static void addGap(Connection connection, Sql sql, Gap gap) throws SQLException {
    update(connection, sql, (stored, _) -> stored.add(gap));
  }

  /**
   * Changes the column, and starts over if another instance changes it first. If the result is too
   * long, the history of all keys starts at the compact revision instead.
   */
  private static void update(Connection connection, Sql sql, Edit edit) throws SQLException {
    while (true) {
      String before;
      String after;
      try (PreparedStatement select = sql.prepare(connection, RenderedStatement.EXCLUDED);
          ResultSet result = select.executeQuery()) {
        result.next();
        before = result.getString(1);
        Exclusions stored = new Exclusions(before);
        edit.apply(stored, result.getLong(3));
        after = stored.column(result.getLong(2));
      }
      if (ByteString.copyFromUtf8(after).size() > BYTES_MAX) {
        LOG.warn(
            "too many prefixes are excluded from the history or erased, so the history of all keys"
                + " starts over. Shorten --history-exclude");
        sql.update(connection, RenderedStatement.RESTART_HISTORY);
        return;
      }
      if (after.equals(before) || replace(connection, sql, before, after)) {
        return;
      }
    }
  }

  private static boolean replace(Connection connection, Sql sql, String before, String after)
      throws SQLException {
    try (PreparedStatement update = sql.prepare(connection, RenderedStatement.EXCLUDE)) {
      update.setString(1, after);
      update.setString(2, before);
      return update.executeUpdate() > 0;
    }
  }
}
