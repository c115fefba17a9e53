package dev.rowan.it.linearizability;

import static org.awaitility.Awaitility.await;

import dev.rowan.harness.Ports;
import dev.rowan.harness.Seed;
import dev.rowan.it.Etcd;
import dev.rowan.it.Rowan;
import dev.rowan.it.Server;
import dev.rowan.proto.etcdserverpb.StatusResponse;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SplittableRandom;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/**
 * Three quorum members, a spare slot for a fourth, and the network between them. Not thread-safe:
 * only the thread that injects faults uses it.
 */
final class Quorum implements AutoCloseable {
  private static final int MEMBERS = 3;

  /**
   * The number of the slot that is reserved for a fourth member. The slot is initially empty, and
   * clients never connect to it.
   */
  static final int SPARE = 3;

  private static final Duration ELECTION_MAX = Duration.ofSeconds(60);

  private final Slot.Start start;

  /** The servers, keyed by slot number. The network's threads may read this map at any time. */
  private final Map<Integer, Server> servers = new ConcurrentSkipListMap<>();

  private final Network network;
  private final List<Slot> slots;
  private final List<Instance> instances = new ArrayList<>();
  private final SplittableRandom random = new SplittableRandom(Seed.get());

  private Quorum(Slot.Start start) {
    this.start = start;
    List<Integer> listen = Stream.generate(Ports::free).limit(SPARE + 1).toList();
    network = new Network(listen, this::pid);
    slots =
        IntStream.rangeClosed(0, SPARE)
            .mapToObj(i ->
                new Slot(i, Ports.free(), listen.get(i), "http://127.0.0.1:" + network.port(i)))
            .toList();
    String cluster =
        slots.subList(0, MEMBERS).stream().map(Slot::clusterEntry).collect(Collectors.joining(","));
    for (Slot slot : slots.subList(0, MEMBERS)) {
      Server server = start.member(slot, cluster, "new");
      servers.put(slot.number(), server);
      instances.add(new Instance(slot.number(), server));
    }
    try {
      servers.values().forEach(server -> server.process().awaitReady());
    } catch (RuntimeException | Error e) {
      close();
      throw e;
    }
  }

  private long pid(int slot) {
    Server server = servers.get(slot);
    return server == null ? 0 : server.process().pid();
  }

  /** Starts the members with the given function, and waits until all are ready. */
  static Quorum of(Slot.Start start) {
    return new Quorum(start);
  }

  /** Starts a quorum of Rowan members. */
  static Quorum ofRowan(String... flags) {
    return of((slot, cluster, state) -> rowan(Rowan.OPTIMISED, slot, cluster, state, flags));
  }

  /** Starts a Rowan member with additional JVM flags. */
  static Server rowan(List<String> jvm, Slot slot, String cluster, String state, String... flags) {
    return Rowan.member(
        jvm, slot.name(), slot.port(), slot.peerPort(), cluster, with(state, flags));
  }

  /** Starts a quorum of etcd members. */
  static Quorum ofEtcd(String... flags) {
    return of((slot, cluster, state) ->
        Etcd.member(
            slot.name(),
            slot.port(),
            slot.peerPort(),
            cluster,
            slot.peerUrl(),
            with(state, flags)));
  }

  private static String[] with(String state, String... flags) {
    return Stream.concat(Stream.of("--initial-cluster-state=" + state), Stream.of(flags))
        .toArray(String[]::new);
  }

  /**
   * Returns a {@link Subject} that consists of the members and the given faults. Closing it closes
   * this quorum.
   */
  Subject subject(List<Fault> faults) {
    return new Subject(instances, faults, this::close);
  }

  List<Instance> instances() {
    return instances;
  }

  Instance instance(int number) {
    return instances.get(number);
  }

  /** Returns all members except the given one. */
  List<Instance> others(int number) {
    return IntStream.range(0, MEMBERS)
        .filter(other -> other != number)
        .mapToObj(instances::get)
        .toList();
  }

  Network network() {
    return network;
  }

  Slot slot(int number) {
    return slots.get(number);
  }

  /** Kills the member in a slot, and deletes its data. */
  void destroy(int number) {
    Server gone = servers.remove(number);
    if (gone != null) {
      gone.close();
    }
  }

  /**
   * Starts a member in an empty slot, and waits until it is ready. The member must already have
   * been added to the cluster.
   */
  void join(int number) {
    String cluster =
        Stream.concat(servers.keySet().stream(), Stream.of(number))
            .sorted()
            .map(member -> slots.get(member).clusterEntry())
            .collect(Collectors.joining(","));
    Server server = start.member(slots.get(number), cluster, "existing");
    servers.put(number, server);
    server.process().awaitReady();
    if (number < MEMBERS) {
      instances.get(number).replaceServer(server);
    }
  }

  /** Waits for a leader, and returns its number. */
  int leader() {
    return await("a leader")
        .atMost(ELECTION_MAX)
        .until(this::findLeader, Optional::isPresent)
        .orElseThrow();
  }

  private Optional<Integer> findLeader() {
    record Seen(int number, StatusResponse status) {}
    return IntStream.range(0, MEMBERS)
        .boxed()
        .flatMap(i -> instances.get(i).status().map(status -> new Seen(i, status)).stream())
        .filter(seen -> seen.status().getLeader() == seen.status().getHeader().getMemberId())
        .max(Comparator.comparingLong(seen -> seen.status().getRaftTerm()))
        .map(Seen::number);
  }

  /** Picks a random follower. */
  int follower() {
    return another(leader());
  }

  /** Picks a random member other than the given one. */
  int another(int number) {
    return (number + random.nextInt(1, MEMBERS)) % MEMBERS;
  }

  /** Returns the third member, given the other two. */
  int third(int one, int other) {
    return IntStream.range(0, MEMBERS)
        .filter(member -> member != one && member != other)
        .findFirst()
        .orElseThrow();
  }

  @Override
  public void close() {
    servers.values().forEach(Server::close);
    network.close();
  }
}
