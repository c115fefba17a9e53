package dev.rowan.it.quorum;

import static org.assertj.core.api.Assertions.assertThat;

import dev.rowan.features.quorum.members.MemberIds;
import dev.rowan.harness.Ports;
import dev.rowan.harness.Suite;
import dev.rowan.it.Client;
import dev.rowan.it.Etcd;
import dev.rowan.it.Server;
import dev.rowan.proto.etcdserverpb.MemberAddRequest;
import dev.rowan.proto.etcdserverpb.MemberAddResponse;
import dev.rowan.proto.etcdserverpb.MemberListRequest;
import dev.rowan.proto.etcdserverpb.ResponseHeader;
import java.time.Instant;
import java.util.List;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;

/** Tests that Rowan computes the same member ids as etcd (C-6). */
@Suite.Quorum
final class MemberIdsIT {
  @Test
  void memberAndClusterIdsMatchEtcd() {
    int peerPort = Ports.free();
    List<String> urls = List.of("http://127.0.0.1:" + peerPort);
    try (Server etcd =
            Etcd.over(Server.newDirectory("etcd"), peerPort, "--initial-cluster-token=its-own");
        Client client = etcd.client()) {
      ResponseHeader header =
          client.cluster().memberList(MemberListRequest.getDefaultInstance()).getHeader();

      long id = MemberIds.initialMemberId(urls, "its-own");
      assertThat(header.getMemberId()).isEqualTo(id);
      assertThat(header.getClusterId()).isEqualTo(MemberIds.cluster(List.of(id)));

      // The two URLs are deliberately unsorted, to check that they are sorted before the id is
      // computed, as in etcd.
      List<String> added = List.of("http://127.0.0.2:1", "http://127.0.0.1:1");
      Instant before = Instant.now();
      MemberAddResponse answer =
          client
              .cluster()
              .memberAdd(
                  MemberAddRequest.newBuilder().addAllPeerURLs(added).setIsLearner(true).build());
      assertThat(LongStream.rangeClosed(before.getEpochSecond(), Instant.now().getEpochSecond()))
          .as("the second in which it was added")
          .anyMatch(second ->
              MemberIds.addedMemberId(added, Instant.ofEpochSecond(second), taken -> false)
                  == answer.getMember().getID());
    }
  }
}
