package dev.rowan.features.quorum;

import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.AppenderBase;
import com.google.common.collect.Sets;
import dev.rowan.raft.LogPosition;
import java.util.HashMap;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import org.slf4j.LoggerFactory;

/**
 * Collects the log lines that point operators to the runbook when a member has no leader. Tests act
 * on these lines as an operator would.
 */
final class Runbooks extends AppenderBase<ILoggingEvent> implements AutoCloseable {

  private final Logger logger = (Logger) LoggerFactory.getLogger("dev.rowan.raft");
  private final Map<Long, Report> reports = new ConcurrentHashMap<>();

  /** The state that a leaderless member has logged. */
  record Report(long memberId, LogPosition last, Set<Long> otherVoters, Set<Long> oldVoters) {
    /** Returns whether an unfinished change needs the vote of an old voter that isn't running. */
    boolean lacksOldMajority(Set<Long> running) {
      return !oldVoters.isEmpty()
          && Sets.intersection(oldVoters, running).size() <= oldVoters.size() / 2;
    }

    boolean agreesWith(Set<Long> voters) {
      return otherVoters.equals(Sets.difference(voters, Set.of(memberId)));
    }
  }

  Runbooks() {
    start();
    logger.addAppender(this);
  }

  @Override
  protected void append(ILoggingEvent line) {
    if (line.getMessage().contains("docs/quorum.md#a-majority-runs-without-a-leader")) {
      Map<String, String> values = new HashMap<>();
      line.getKeyValuePairs().forEach(pair -> values.put(pair.key, String.valueOf(pair.value)));
      long id = Long.parseUnsignedLong(values.get("memberId"), 16);
      var last =
          new LogPosition(
              Long.parseLong(values.get("lastTerm")), Long.parseLong(values.get("lastIndex")));
      reports.put(
          id, new Report(id, last, ids(values.get("otherVoters")), ids(values.get("oldVoters"))));
    }
  }

  private static Set<Long> ids(String list) {
    return Pattern.compile("\\w+")
        .matcher(list)
        .results()
        .map(each -> Long.parseUnsignedLong(each.group(), 16))
        .collect(Collectors.toSet());
  }

  /** Returns the member's latest report, or null if it hasn't logged one. */
  @Nullable Report report(long memberId) {
    return reports.get(memberId);
  }

  @Override
  public void close() {
    logger.detachAppender(this);
  }
}
