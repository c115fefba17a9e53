package dev.rowan.it.quorum;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.rowan.harness.Ports;
import dev.rowan.harness.ServerProcess;
import dev.rowan.it.Client;
import dev.rowan.it.Rowan;
import dev.rowan.it.Server;
import dev.rowan.it.conformance.Requests;
import dev.rowan.proto.etcdserverpb.HashKVRequest;
import dev.rowan.proto.etcdserverpb.HashKVResponse;
import dev.rowan.proto.etcdserverpb.Member;
import dev.rowan.proto.etcdserverpb.MemberAddRequest;
import dev.rowan.proto.etcdserverpb.MemberListRequest;
import dev.rowan.proto.etcdserverpb.MemberRemoveRequest;
import dev.rowan.proto.etcdserverpb.StatusRequest;
import dev.rowan.proto.etcdserverpb.StatusResponse;
import io.grpc.StatusRuntimeException;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.function.Consumer;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/**
 * The processes of a quorum, with methods for the actions that an operator performs on them. A
 * member keeps its number, name, ports and directory across restarts. Not thread-safe.
 */
public final class QuorumGroup implements AutoCloseable {
  private static final Duration WAIT_MAX = Duration.ofSeconds(60);

  private final List<Integer> peerPorts = new ArrayList<>();
  private final List<Integer> ports = new ArrayList<>();
  private final List<Path> directories = new ArrayList<>();
  private final List<Server> servers = new ArrayList<>();
  private final int initialMembers;
  private final List<String> flags;

  private QuorumGroup(int initialMembers, String... flags) {
    this.initialMembers = initialMembers;
    this.flags = List.of(flags);
    for (int i = 0; i < initialMembers; i++) {
      allocateSlot();
    }
  }

  /** Allocates ports and directories for the members, without starting them. */
  public static QuorumGroup of(int members) {
    return new QuorumGroup(members);
  }

  /**
   * Starts the members, and waits until they are ready.
   *
   * @param flags the flags to pass whenever a member is started
   */
  public static QuorumGroup started(int members, String... flags) {
    QuorumGroup group = new QuorumGroup(members, flags);
    group.startAll();
    return group;
  }

  /** Starts the initial members, and waits until they are ready. */
  public void startAll() {
    for (int i = 0; i < initialMembers; i++) {
      start(i);
    }
    servers.forEach(server -> server.process().awaitReady());
  }

  private int allocateSlot() {
    int slot = directories.size();
    peerPorts.add(Ports.free());
    ports.add(Ports.free());
    directories.add(Server.newDirectory("rowan-member"));
    return slot;
  }

  /**
   * Returns the directory that contains a member's log file and its data directory, {@code data}.
   */
  public Path directory(int i) {
    return directories.get(i);
  }

  /** Deletes a directory of a stopped member, as an operator would. */
  public static void delete(Path directory) throws IOException {
    List<Path> files;
    try (Stream<Path> found = Files.walk(directory)) {
      files = found.sorted(Comparator.reverseOrder()).toList();
    }
    for (Path file : files) {
      Files.delete(file);
    }
  }

  /** Returns the flags that make a member part of the initial cluster. */
  public List<String> flags(int i) {
    return List.of(
        "--name=m" + i,
        "--initial-advertise-peer-urls=" + peerUrl(i),
        "--initial-cluster=" + cluster(initialMembers));
  }

  private String cluster(int members) {
    return IntStream.range(0, members)
        .mapToObj(i -> "m" + i + "=" + peerUrl(i))
        .collect(Collectors.joining(","));
  }

  private String peerUrl(int i) {
    return "http://127.0.0.1:" + peerPorts.get(i);
  }

  /** Starts a member, and returns without waiting for it to be ready. */
  public ServerProcess start(int i, String... more) {
    List<String> all = new ArrayList<>(flags(i));
    all.add("--listen-peer-urls=" + peerUrl(i));
    all.addAll(flags);
    all.addAll(List.of(more));
    Server started = Rowan.member(directories.get(i), ports.get(i), all.toArray(String[]::new));
    if (i < servers.size()) {
      servers.set(i, started);
    } else {
      servers.add(started);
    }
    return started.process();
  }

  /** Returns the most recently started server of a member. */
  public Server member(int i) {
    return servers.get(i);
  }

  /** Kills a member. */
  public void kill(int i) {
    servers.get(i).process().kill();
  }

  /** Returns a member's Status response. */
  public StatusResponse status(int i) {
    try (Client client = servers.get(i).client()) {
      return client.maintenance().status(StatusRequest.getDefaultInstance());
    }
  }

  /** Returns a member's id. */
  public long id(int i) {
    return status(i).getHeader().getMemberId();
  }

  /** Waits until a running member is the leader, and returns its number. */
  public int leader() {
    int[] leader = new int[1];
    await()
        .atMost(WAIT_MAX)
        .ignoreException(StatusRuntimeException.class)
        .until(() -> {
          for (int i : running()) {
            StatusResponse status = status(i);
            if (status.getLeader() == status.getHeader().getMemberId()) {
              leader[0] = i;
              return true;
            }
          }
          return false;
        });
    return leader[0];
  }

  /** Returns the number of a running follower. */
  public int follower() {
    int leader = leader();
    return running().stream().filter(i -> i != leader).findFirst().orElseThrow();
  }

  private List<Integer> running() {
    return IntStream.range(0, servers.size())
        .filter(i -> servers.get(i).process().isAlive())
        .boxed()
        .toList();
  }

  /** Puts a key through a member. Retries until the put succeeds. */
  public void put(int i, String key, String value) {
    try (Client client = servers.get(i).client()) {
      await()
          .atMost(WAIT_MAX)
          .ignoreException(StatusRuntimeException.class)
          .until(() -> client.kv().put(Requests.put(key, value).build()).hasHeader());
    }
  }

  /**
   * Removes a member through member {@code at}. Retries until the removed member is gone from the
   * member list.
   */
  public void remove(int at, long memberId) {
    MemberRemoveRequest request = MemberRemoveRequest.newBuilder().setID(memberId).build();
    changeMembership(
        at,
        client -> client.cluster().memberRemove(request),
        members -> members.stream().noneMatch(member -> member.getID() == memberId));
  }

  /**
   * Changes the membership through member {@code at}, and returns the new member list. Retries
   * after an error, unless the member list shows that the change took effect anyway.
   */
  private List<Member> changeMembership(
      int at, Consumer<Client> request, Predicate<List<Member>> done) {
    MemberListRequest list = MemberListRequest.newBuilder().setLinearizable(true).build();
    try (Client client = servers.get(at).client()) {
      return await()
          .atMost(WAIT_MAX)
          .ignoreException(StatusRuntimeException.class)
          .until(
              () -> {
                List<Member> members = client.cluster().memberList(list).getMembersList();
                if (done.test(members)) {
                  return members;
                }
                request.accept(client);
                return client.cluster().memberList(list).getMembersList();
              },
              done);
    }
  }

  /**
   * Adds a member through member {@code at}, starts it, and returns its number once it is ready.
   */
  public int join(int at) {
    int slot = allocateSlot();
    add(at, slot);
    return slot;
  }

  /**
   * Adds a replacement for a removed member. The old member's data must already have been deleted.
   */
  public void joinAgain(int at, int slot) {
    add(at, slot);
  }

  private void add(int at, int slot) {
    String url = peerUrl(slot);
    MemberAddRequest request = MemberAddRequest.newBuilder().addPeerURLs(url).build();
    String cluster =
        changeMembership(
                at,
                client -> client.cluster().memberAdd(request),
                members -> members.stream().anyMatch(one -> one.getPeerURLsList().contains(url)))
            .stream()
            .map(member -> nameOf(member, slot) + "=" + member.getPeerURLs(0))
            .collect(Collectors.joining(","));
    start(slot, "--initial-cluster=" + cluster, "--initial-cluster-state=existing").awaitReady();
    try (Client client = member(at).client()) {
      var list = MemberListRequest.newBuilder().setLinearizable(true).build();
      assertThat(client.cluster().memberList(list).getMembersList())
          .as("a ready member counts as started")
          .anyMatch(one -> one.getName().equals("m" + slot));
    }
  }

  private static String nameOf(Member member, int slot) {
    return member.getName().isEmpty() ? "m" + slot : member.getName();
  }

  /** Waits until all running members have the same hash at the leader's current revision. */
  public void awaitEqualHashes() {
    long revision = status(leader()).getHeader().getRevision();
    await()
        .atMost(WAIT_MAX)
        .ignoreException(StatusRuntimeException.class)
        .until(() -> running().stream().map(i -> hash(i, revision)).distinct().count() == 1);
  }

  /** Returns a member's hash at the given revision, together with the member's compact revision. */
  private String hash(int i, long revision) {
    try (Client client = servers.get(i).client()) {
      HashKVResponse hash =
          client.maintenance().hashKV(HashKVRequest.newBuilder().setRevision(revision).build());
      return hash.getHash() + " " + hash.getCompactRevision() + " " + hash.getHashRevision();
    }
  }

  @Override
  public void close() {
    servers.forEach(Server::close);
  }
}
