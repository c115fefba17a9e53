package dev.rowan.quorum;

import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.AppenderBase;
import dev.rowan.raft.LogPosition;
import java.util.HashMap;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import org.jspecify.annotations.Nullable;
import org.slf4j.LoggerFactory;

/** Reads the log lines in which members without a leader name the runbook, as an operator would. */
final class Runbooks extends AppenderBase<ILoggingEvent> implements AutoCloseable {

  private final Logger logger = (Logger) LoggerFactory.getLogger("dev.rowan.raft");
  private final Map<Long, LogPosition> lastEntries = new ConcurrentHashMap<>();

  Runbooks() {
    start();
    logger.addAppender(this);
  }

  @Override
  protected void append(ILoggingEvent line) {
    if (line.getMessage().contains("docs/quorum.md#a-majority-runs-without-a-leader")) {
      Map<String, String> values = new HashMap<>();
      line.getKeyValuePairs().forEach(pair -> values.put(pair.key, String.valueOf(pair.value)));
      lastEntries.put(
          Long.parseUnsignedLong(values.get("memberId"), 16),
          new LogPosition(
              Long.parseLong(values.get("lastTerm")), Long.parseLong(values.get("lastIndex"))));
    }
  }

  /** The last entry that a member has named; null if it has logged no such line. */
  @Nullable LogPosition lastEntry(long memberId) {
    return lastEntries.get(memberId);
  }

  @Override
  public void close() {
    logger.detachAppender(this);
  }
}
