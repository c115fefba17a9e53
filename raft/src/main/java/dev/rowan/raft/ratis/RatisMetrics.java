package dev.rowan.raft.ratis;

import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Consumer;
import java.util.function.LongConsumer;
import java.util.function.Supplier;
import org.apache.ratis.metrics.LongCounter;
import org.apache.ratis.metrics.MetricRegistries;
import org.apache.ratis.metrics.MetricRegistryInfo;
import org.apache.ratis.metrics.RatisMetricRegistry;
import org.apache.ratis.metrics.Timekeeper;
import org.apache.ratis.protocol.RaftGroupMemberId;
import org.apache.ratis.server.metrics.SegmentedRaftLogMetrics;
import org.apache.ratis.util.TimeDuration;

/**
 * A minimal implementation of Ratis' metrics service, which discards everything except {@link
 * LogEvents}. Ratis doesn't start without such a service, and loads this class by name. One
 * instance serves all members in a process.
 */
public final class RatisMetrics extends MetricRegistries {
  private static final Timekeeper.Context NO_TIME = () -> 0;
  private static final Timekeeper NO_TIMER = () -> NO_TIME;
  private static final LongCounter NO_COUNTER =
      new LongCounter() {
        @Override
        public void inc(long n) {}

        @Override
        public void dec(long n) {}

        @Override
        public long getCount() {
          return 0;
        }
      };

  /** The listeners, keyed by the name that Ratis uses for each member. */
  private static final Map<String, LogEvents> LISTENERS = new ConcurrentHashMap<>();

  /** Sets the listener for a member's log. Must be called before the log is opened. */
  static void listen(RaftGroupMemberId member, LogEvents listener) {
    LISTENERS.put(member.toString(), listener);
  }

  static void stopListening(RaftGroupMemberId member, LogEvents listener) {
    LISTENERS.remove(member.toString(), listener);
  }

  private static Timekeeper.Context begin(LongConsumer ended) {
    long begun = System.nanoTime();
    return () -> {
      long took = System.nanoTime() - begun;
      ended.accept(took);
      return took;
    };
  }

  private record Registry(MetricRegistryInfo info) implements RatisMetricRegistry {
    @Override
    public Timekeeper timer(String name) {
      LogEvents listener = LISTENERS.get(info.getPrefix());
      if (listener == null) {
        return NO_TIMER;
      }
      return switch (name) {
        case SegmentedRaftLogMetrics.RAFT_LOG_SYNC_TIME -> () -> begin(listener::synced);
        case "startlogsegmentExecutionTime" -> () -> begin(nanos -> listener.fileStarted());
        default -> NO_TIMER;
      };
    }

    @Override
    public LongCounter counter(String name) {
      return NO_COUNTER;
    }

    @Override
    public boolean remove(String name) {
      return true;
    }

    @Override
    public <T> void gauge(String name, Supplier<Supplier<T>> gauge) {}

    @Override
    public MetricRegistryInfo getMetricRegistryInfo() {
      return info;
    }
  }

  @Override
  public void clear() {}

  @Override
  public RatisMetricRegistry create(MetricRegistryInfo info) {
    return new Registry(info);
  }

  @Override
  public boolean remove(MetricRegistryInfo info) {
    return true;
  }

  @Override
  public Optional<RatisMetricRegistry> get(MetricRegistryInfo info) {
    return Optional.empty();
  }

  @Override
  public Set<MetricRegistryInfo> getMetricRegistryInfos() {
    return Set.of();
  }

  @Override
  public Collection<RatisMetricRegistry> getMetricRegistries() {
    return List.of();
  }

  @Override
  public void addReporterRegistration(
      Consumer<RatisMetricRegistry> begin, Consumer<RatisMetricRegistry> end) {}

  @Override
  public void enableJmxReporter() {}

  @Override
  public void enableConsoleReporter(TimeDuration period) {}
}
