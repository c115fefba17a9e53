package dev.rowan.raft;

import com.google.protobuf.ByteString;
import dev.rowan.harness.Ports;
import dev.rowan.raft.member.RaftMembers;
import java.io.IOException;
import java.lang.management.ManagementFactory;
import java.net.InetSocketAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Locale;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.ConcurrentMap;
import java.util.concurrent.TimeUnit;

/**
 * A manually run benchmark of members in this process. The optional arguments are the duration of
 * each phase in seconds and the number of members. The reported CPU time covers all members and the
 * load generator together.
 */
final class RaftLoad {
  private static final RaftConfig.Timing TIMING = RaftConfig.Timing.DEFAULT;

  private RaftLoad() {}

  /** A state machine that records when it applied each entry. */
  private static final class TimingStateMachine implements RaftStateMachine {
    final ConcurrentMap<Long, Long> appliedNanos = new ConcurrentHashMap<>();
    volatile boolean recording;
    private LogPosition position = LogPosition.NONE;

    @Override
    public LogPosition applied() {
      return position;
    }

    @Override
    public void apply(LogPosition next, ByteString entry) {
      position = next;
      if (recording) {
        appliedNanos.put(next.index(), System.nanoTime());
      }
    }

    @Override
    public void configured(LogPosition next, List<Peer> peers) {
      position = next;
    }

    @Override
    public void skipped(LogPosition next) {
      position = next;
    }

    @Override
    public LogPosition persist() {
      return position;
    }

    @Override
    public LogPosition snapshot(Path file) throws IOException {
      Files.createFile(file);
      return position;
    }

    @Override
    public void install(Path file, LogPosition installed) {
      position = installed;
    }
  }

  public static void main(String[] args) throws Exception {
    Duration part = Duration.ofSeconds(args.length > 0 ? Long.parseLong(args[0]) : 5);
    int[] counts = args.length > 1 ? new int[] {Integer.parseInt(args[1])} : new int[] {1, 3};
    for (int count : counts) {
      Path directory = Files.createTempDirectory("raft-load");
      List<TimingStateMachine> clocks = new ArrayList<>();
      List<RaftMember> members = open(directory, count, clocks);
      RaftMember leader = leader(members);
      String where = count + " members";
      load("warm-up", leader, 1 << 10, 64, part.multipliedBy(3));
      load(where, leader, 1 << 10, 1, part);
      load(where, leader, 1 << 10, 64, part);
      load(where, leader, 32 << 10, 1, part);
      load(where, leader, 32 << 10, 4, part);
      load(where, leader, 32 << 10, 64, part);
      reads(where + ", at the leader", leader, part);
      if (count > 1) {
        RaftMember other =
            members.stream().filter(m -> !m.equals(leader)).findFirst().orElseThrow();
        reads(where + ", at a follower", other, part);
        lag(leader, members.indexOf(leader), clocks, part);
      }
      members.forEach(RaftMember::close);
      Directories.clear(directory);
      Files.delete(directory);
    }
    System.gc();
    var heap = ManagementFactory.getMemoryMXBean().getHeapMemoryUsage();
    System.out.printf(Locale.ROOT, "heap after GC %d MiB%n", heap.getUsed() >> 20);
    Files.readAllLines(Path.of("/proc/self/status")).stream()
        .filter(line ->
            line.startsWith("VmRSS") || line.startsWith("VmHWM") || line.startsWith("Threads"))
        .forEach(System.out::println);
  }

  private static List<RaftMember> open(Path directory, int count, List<TimingStateMachine> clocks)
      throws Exception {
    List<InetSocketAddress> addresses = new ArrayList<>();
    List<Peer> peers = new ArrayList<>();
    for (int i = 0; i < count; i++) {
      addresses.add(Ports.freeAddress());
      peers.add(new Peer(i + 1L, Cluster.text(addresses.get(i)), Peer.Role.VOTER));
    }
    List<RaftMember> members = new ArrayList<>();
    for (int i = 0; i < count; i++) {
      TimingStateMachine clock = new TimingStateMachine();
      clocks.add(clock);
      RaftConfig config =
          new RaftConfig(
              1,
              i + 1L,
              directory.resolve("m" + i),
              addresses.get(i),
              peers,
              RaftConfig.Start.NEW,
              TIMING,
              RaftConfig.Limits.DEFAULT,
              null);
      members.add(
          RaftMembers.open(
              config, clock, (term, leader) -> {}, new EchoHandler(config.memberId())));
    }
    return members;
  }

  private static RaftMember leader(List<RaftMember> members) throws Exception {
    members.getLast().readIndex().get();
    return members.stream().filter(m -> m.status().leader()).findFirst().orElseThrow();
  }

  private static void load(String name, RaftMember at, int bytes, int proposers, Duration time)
      throws Exception {
    ByteString entry = ByteString.copyFrom(new byte[bytes]);
    ConcurrentLinkedQueue<Long> nanos = new ConcurrentLinkedQueue<>();
    long cpu = cpuNanos();
    long end = System.nanoTime() + time.toNanos();
    List<Thread> threads = new ArrayList<>();
    for (int i = 0; i < proposers; i++) {
      threads.add(
          Thread.ofVirtual()
              .start(() -> {
                while (System.nanoTime() < end) {
                  long begin = System.nanoTime();
                  at.propose(entry).join();
                  nanos.add(System.nanoTime() - begin);
                }
              }));
    }
    for (Thread thread : threads) {
      thread.join();
    }
    report(name + ", " + (bytes >> 10) + " KiB, " + proposers, nanos, time, cpuNanos() - cpu);
  }

  private static void reads(String name, RaftMember at, Duration time) throws Exception {
    ConcurrentLinkedQueue<Long> nanos = new ConcurrentLinkedQueue<>();
    long cpu = cpuNanos();
    long end = System.nanoTime() + time.toNanos();
    while (System.nanoTime() < end) {
      long begin = System.nanoTime();
      at.readIndex().get();
      nanos.add(System.nanoTime() - begin);
    }
    report(name + ", readIndex, 1", nanos, time, cpuNanos() - cpu);
  }

  /** Measures the delay between the leader and the followers applying the same entry. */
  private static void lag(
      RaftMember leader, int index, List<TimingStateMachine> clocks, Duration time)
      throws Exception {
    clocks.forEach(clock -> clock.recording = true);
    load("leader, while the others' lag is measured", leader, 1 << 10, 1, time);
    ConcurrentLinkedQueue<Long> nanos = new ConcurrentLinkedQueue<>();
    for (TimingStateMachine clock : clocks) {
      if (clock != clocks.get(index)) {
        clock.appliedNanos.forEach((at, when) -> {
          Long first = clocks.get(index).appliedNanos.get(at);
          if (first != null) {
            nanos.add(when - first);
          }
        });
      }
    }
    report("apply at a follower after the leader's", nanos, time, 0);
  }

  private static long cpuNanos() {
    return ManagementFactory.getPlatformMXBean(com.sun.management.OperatingSystemMXBean.class)
        .getProcessCpuTime();
  }

  private static void report(
      String name, ConcurrentLinkedQueue<Long> nanos, Duration time, long cpuNanos) {
    long[] sorted = nanos.stream().mapToLong(Long::longValue).toArray();
    Arrays.sort(sorted);
    if (sorted.length == 0) {
      return;
    }
    System.out.printf(
        Locale.ROOT,
        "%-55s %8.0f/s  p50 %6.2f ms  p99 %6.2f ms  CPU %6.1f us each%n",
        name,
        sorted.length / (time.toMillis() / 1000.0),
        millis(sorted[sorted.length / 2]),
        millis(sorted[sorted.length * 99 / 100]),
        TimeUnit.NANOSECONDS.toMicros(cpuNanos) / (double) sorted.length);
  }

  private static double millis(long nanos) {
    return nanos / 1e6;
  }
}
