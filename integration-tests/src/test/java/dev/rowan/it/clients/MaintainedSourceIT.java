package dev.rowan.it.clients;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.rowan.base.etcd.Replies;
import dev.rowan.harness.Ports;
import dev.rowan.harness.Suite;
import dev.rowan.harness.TcpProxy;
import dev.rowan.harness.TcpProxy.Route;
import dev.rowan.it.Client;
import dev.rowan.it.Embedded;
import dev.rowan.it.Etcd;
import dev.rowan.it.Members;
import dev.rowan.it.Rowan;
import dev.rowan.it.Scrape;
import dev.rowan.it.Server;
import dev.rowan.it.conformance.Requests;
import dev.rowan.proto.etcdserverpb.AlarmMember;
import dev.rowan.proto.etcdserverpb.AlarmRequest;
import dev.rowan.proto.etcdserverpb.AlarmRequest.AlarmAction;
import dev.rowan.proto.etcdserverpb.CompactionRequest;
import dev.rowan.proto.etcdserverpb.DefragmentRequest;
import dev.rowan.proto.etcdserverpb.DeleteRangeRequest;
import dev.rowan.proto.etcdserverpb.LeaseGrantRequest;
import dev.rowan.proto.etcdserverpb.LeaseGrpc;
import dev.rowan.proto.etcdserverpb.LeaseKeepAliveRequest;
import dev.rowan.proto.etcdserverpb.LeaseLeasesRequest;
import dev.rowan.proto.etcdserverpb.LeaseStatus;
import dev.rowan.proto.etcdserverpb.MemberAddRequest;
import dev.rowan.proto.etcdserverpb.MemberListRequest;
import dev.rowan.proto.etcdserverpb.MemberRemoveRequest;
import dev.rowan.proto.etcdserverpb.TxnRequest;
import io.grpc.StatusRuntimeException;
import io.grpc.stub.StreamObserver;
import java.io.IOException;
import java.net.http.HttpResponse;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import java.util.Queue;
import java.util.Set;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.LongAccumulator;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/**
 * Tests a mirror while a maintenance job runs against its source, a three-member etcd cluster
 * behind a slow link. The mirror serves kube-apiserver and a client that holds many leases. It is
 * given the address of only one etcd member, and the job replaces that member.
 *
 * <p>{@code -Drowan.maintenance.minutes} repeats the job for the given number of minutes.
 */
@Suite.Follow
@Timeout(value = 60, unit = TimeUnit.MINUTES)
final class MaintainedSourceIT {
  private static final Duration TIME =
      Duration.ofMinutes(Long.getLong("rowan.maintenance.minutes", 0));
  private static final Duration ROUND_TRIP = Duration.ofMillis(40);
  private static final int WRITERS = 10;
  private static final int WRITES_BETWEEN_JOBS = 1000;
  private static final int LEASES = 400;
  private static final int LEASE_SECONDS = 10;
  private static final int DELETED_KEYS = 10_000;

  /** The etcd members, oldest first. */
  private final Deque<Member> members = new ArrayDeque<>();

  private final AtomicLong acknowledged = new AtomicLong();
  private final Queue<String> failures = new ConcurrentLinkedQueue<>();
  private final LongAccumulator longestNanos = new LongAccumulator(Math::max, 0);
  private final AtomicBoolean stopped = new AtomicBoolean();

  private record Member(String name, String peerUrl, Server server, TcpProxy link) {
    String clusterEntry() {
      return name + "=" + peerUrl;
    }

    void close() throws IOException {
      server.close();
      link.close();
    }
  }

  @AfterEach
  void stopMembers() throws IOException {
    for (Member member : members) {
      member.close();
    }
  }

  private void startMember(String name, int peerPort, String cluster, String state)
      throws IOException {
    int port = Ports.free();
    var link = TcpProxy.to(port, Route.withRoundTrip(ROUND_TRIP));
    String peerUrl = Members.url(peerPort);
    String[] flags = {
      "--advertise-client-urls=" + Members.url(link.port()), "--initial-cluster-state=" + state
    };
    members.add(
        new Member(
            name, peerUrl, Etcd.member(name, port, peerPort, cluster, peerUrl, flags), link));
  }

  private void startCluster() throws IOException {
    List<Integer> peers = Stream.generate(Ports::free).limit(3).toList();
    String cluster =
        peers.stream()
            .map(port -> "m" + port + "=" + Members.url(port))
            .collect(Collectors.joining(","));
    for (int peer : peers) {
      startMember("m" + peer, peer, cluster, "new");
    }
    members.forEach(member -> member.server.process().awaitReady());
  }

  @Test
  void mirrorSurvivesSourceMaintenanceWithoutLeaseExpiry() throws Exception {
    startCluster();
    try (Server rowan =
            Rowan.overSqlite("--follow=" + Members.url(members.getFirst().link.port()));
        KubeApiserver apiserver = KubeApiserver.start(rowan);
        KubernetesApi api = KubernetesApi.connect(apiserver);
        Client client = rowan.client();
        ExecutorService threads = Executors.newVirtualThreadPerTaskExecutor();
        ScheduledExecutorService renewer = Executors.newSingleThreadScheduledExecutor()) {
      var holder = new LeaseHolder(client);
      var _ =
          renewer.scheduleWithFixedDelay(holder::renewAll, 0, LEASE_SECONDS / 3, TimeUnit.SECONDS);
      holder.grantAll();
      int jobs = 0;
      try {
        for (int writer : IntStream.range(0, WRITERS).toArray()) {
          var _ = threads.submit(() -> write(api, writer));
        }
        long end = System.nanoTime() + TIME.toNanos();
        do {
          awaitWrites();
          maintain();
          jobs++;
        } while (end - System.nanoTime() > 0);
        awaitWrites();
      } finally {
        stopped.set(true);
      }
      long expired = holder.expired();
      System.out.printf(
          "maintenance: jobs=%d writes=%d failed=%d longestMillis=%d expiredLeases=%d newCopies=%.0f %s%n",
          jobs,
          acknowledged.get(),
          failures.size(),
          longestNanos.get() / 1_000_000,
          expired,
          Scrape.of(rowan.port()).value("rowan_follow_recopies_total"),
          Set.copyOf(failures));
      assertThat(expired).isZero();
      // A write may fail only if it is in flight while a member is being removed, and was sent to
      // that member or to the leader.
      assertThat(failures).hasSizeLessThanOrEqualTo(jobs * WRITERS);
      assertThat(
              Embedded.output(
                  "switch", "--check", "--observe=0s", "--endpoints=" + Members.url(rowan.port())))
          .contains("ready for rowan switch");
    }
  }

  private void awaitWrites() {
    long target = acknowledged.get() + WRITES_BETWEEN_JOBS;
    await().until(() -> acknowledged.get() >= target);
  }

  private boolean write(KubernetesApi api, int writer) throws IOException, InterruptedException {
    String body = "{\"metadata\": {\"name\": \"load-%d\"}, \"data\": {\"count\": \"%d\"}}";
    var created =
        api.send("POST", ConfigMapLoad.PATH, "application/json", body.formatted(writer, 0));
    for (int count = 1; !stopped.get() && created.statusCode() == 201; count++) {
      long began = System.nanoTime();
      HttpResponse<String> answer =
          api.send(
              "PUT",
              ConfigMapLoad.PATH + "/load-" + writer,
              "application/json",
              body.formatted(writer, count));
      longestNanos.accumulate(System.nanoTime() - began);
      if (answer.statusCode() == 200) {
        acknowledged.incrementAndGet();
      } else {
        failures.add(answer.body().strip());
      }
    }
    return true;
  }

  /**
   * Applies the usual remedy for a full etcd cluster (delete, compact, defragment and disarm the
   * alarms), and then replaces the oldest member.
   */
  private void maintain() throws IOException {
    try (Client etcd = members.getLast().server.client()) {
      for (int first = 0; first < DELETED_KEYS; first += 100) {
        TxnRequest.Builder txn = TxnRequest.newBuilder();
        for (int i = first; i < first + 100; i++) {
          txn.addSuccessBuilder().setRequestPut(Requests.put("/reports/" + i, "report"));
        }
        var _ = etcd.kv().txn(txn.build());
      }
      var all =
          DeleteRangeRequest.newBuilder()
              .setKey(Requests.bytes("/reports/"))
              .setRangeEnd(Requests.bytes("/reports0"));
      long head = etcd.kv().deleteRange(all.build()).getHeader().getRevision();
      var _ =
          etcd.kv()
              .compact(CompactionRequest.newBuilder().setRevision(head).setPhysical(true).build());
      for (Member member : members) {
        try (Client each = member.server.client()) {
          var _ = each.maintenance().defragment(DefragmentRequest.getDefaultInstance());
        }
      }
      for (AlarmMember alarm :
          etcd.maintenance().alarm(AlarmRequest.getDefaultInstance()).getAlarmsList()) {
        var disarm =
            AlarmRequest.newBuilder()
                .setAction(AlarmAction.DEACTIVATE)
                .setAlarm(alarm.getAlarm())
                .setMemberID(alarm.getMemberID());
        var _ = etcd.maintenance().alarm(disarm.build());
      }
      replaceOldest(etcd);
    }
  }

  /**
   * Replaces the oldest member. The calls are retried, because etcd refuses a membership change
   * unless the other members have been connected for five seconds.
   */
  private void replaceOldest(Client etcd) throws IOException {
    Member oldest = members.getFirst();
    await()
        .ignoreException(StatusRuntimeException.class)
        .until(() -> {
          var list =
              etcd.cluster()
                  .memberList(MemberListRequest.newBuilder().setLinearizable(true).build());
          var listed =
              list.getMembersList().stream()
                  .filter(each -> each.getName().equals(oldest.name))
                  .toList();
          for (var each : listed) {
            var _ =
                etcd.cluster()
                    .memberRemove(MemberRemoveRequest.newBuilder().setID(each.getID()).build());
          }
          return listed.isEmpty();
        });
    members.removeFirst().close();
    int peer = Ports.free();
    var add = MemberAddRequest.newBuilder().addPeerURLs(Members.url(peer)).build();
    await()
        .ignoreException(StatusRuntimeException.class)
        .until(() -> etcd.cluster().memberAdd(add).hasMember());
    String others = members.stream().map(Member::clusterEntry).collect(Collectors.joining(","));
    startMember("m" + peer, peer, others + ",m" + peer + "=" + Members.url(peer), "existing");
    members.getLast().server.process().awaitReady();
  }

  /**
   * Renews all of its leases on one stream, and reopens the stream after a failure, as etcd's
   * client does.
   */
  private static final class LeaseHolder {
    private final Client client;
    private final Queue<Long> leases = new ConcurrentLinkedQueue<>();
    private volatile @Nullable StreamObserver<LeaseKeepAliveRequest> stream;

    LeaseHolder(Client client) {
      this.client = client;
    }

    void grantAll() {
      var request = LeaseGrantRequest.newBuilder().setTTL(LEASE_SECONDS).build();
      IntStream.range(0, LEASES)
          .forEach(_ -> leases.add(client.lease().leaseGrant(request).getID()));
    }

    void renewAll() {
      StreamObserver<LeaseKeepAliveRequest> open = stream;
      if (open == null) {
        open =
            LeaseGrpc.newStub(client.lease().getChannel())
                .leaseKeepAlive(Replies.of(_ -> {}, _ -> stream = null));
        stream = open;
      }
      for (long id : leases) {
        open.onNext(LeaseKeepAliveRequest.newBuilder().setID(id).build());
      }
    }

    long expired() {
      Set<Long> alive =
          client
              .lease()
              .leaseLeases(LeaseLeasesRequest.getDefaultInstance())
              .getLeasesList()
              .stream()
              .map(LeaseStatus::getID)
              .collect(Collectors.toSet());
      return leases.stream().filter(id -> !alive.contains(id)).count();
    }
  }
}
