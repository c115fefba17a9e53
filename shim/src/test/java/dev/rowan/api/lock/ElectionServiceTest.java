package dev.rowan.api.lock;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.common.util.concurrent.ListenableFuture;
import com.google.protobuf.ByteString;
import dev.rowan.proto.v3electionpb.CampaignRequest;
import dev.rowan.proto.v3electionpb.CampaignResponse;
import dev.rowan.proto.v3electionpb.ElectionGrpc;
import dev.rowan.proto.v3electionpb.ElectionGrpc.ElectionBlockingStub;
import dev.rowan.proto.v3electionpb.LeaderKey;
import dev.rowan.proto.v3electionpb.LeaderRequest;
import dev.rowan.proto.v3electionpb.LeaderResponse;
import dev.rowan.proto.v3electionpb.ProclaimRequest;
import dev.rowan.proto.v3electionpb.ResignRequest;
import java.nio.file.Path;
import java.util.Iterator;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests the Election service (EL-1, EL-2). */
class ElectionServiceTest {
  private static final ByteString NAME = ByteString.copyFromUtf8("e");

  /** The size of a large value. Several such values fill the connection's flow-control window. */
  private static final int LARGE_BYTES = 512 * 1024;

  @TempDir Path directory;
  private RunningServer server;

  @BeforeEach
  void start() throws Exception {
    server = new RunningServer(directory);
    server.grant(1000, 1, 2, 3);
  }

  @AfterEach
  void stop() {
    server.close();
  }

  @Test
  void nextCandidateIsElectedWhenLeaderResigns() throws Exception {
    LeaderKey first = elected(campaign(1, "one"));
    var next = campaign(2, "two");
    server.awaitKeys("e/1", "e/2");
    assertThat(next).isNotDone();

    resign(first);

    assertThat(elected(next).getKey().toStringUtf8()).isEqualTo("e/2");
    assertThat(election().leader(request()).getKv().getValue().toStringUtf8()).isEqualTo("two");
  }

  @Test
  void cancellingCampaignDeletesCandidateKey() throws Exception {
    LeaderKey first = elected(campaign(1, "one"));
    var cancelled = campaign(2, "two");
    server.awaitKeys("e/1", "e/2");

    assertThat(cancelled.cancel(true)).isTrue();

    server.awaitKeys("e/1");
    resign(first);
    assertThatThrownBy(() -> election().leader(request()))
        .hasMessage("UNKNOWN: election: no leader");
  }

  @Test
  void observerSeesNewLeadersAndProclaimedValues() throws Exception {
    Iterator<LeaderResponse> observed = election().observe(request());
    LeaderKey first = elected(campaign(1, "one"));
    assertThat(value(observed)).isEqualTo("one");
    proclaim(first, ByteString.copyFromUtf8("changed"));
    assertThat(value(observed)).isEqualTo("changed");

    var next = campaign(2, "two");
    server.awaitKeys("e/1", "e/2");
    resign(first);

    assertThat(value(observed)).isEqualTo("two");
    assertThat(elected(next).getLease()).isEqualTo(2);
  }

  @Test
  void slowObserverReceivesEveryProclaimedValue() throws Exception {
    LeaderKey leader = elected(campaign(1, "one"));
    Iterator<LeaderResponse> observed = election().observe(request());
    assertThat(value(observed)).isEqualTo("one");

    for (int i = 0; i < 20; i++) {
      proclaim(leader, large(i));
    }

    for (int i = 0; i < 20; i++) {
      assertThat(observed.next().getKv().getValue()).isEqualTo(large(i));
    }
  }

  private static ByteString large(int i) {
    return ByteString.copyFromUtf8(i + "x".repeat(LARGE_BYTES));
  }

  private ElectionBlockingStub election() {
    return ElectionGrpc.newBlockingStub(server.channel())
        .withDeadlineAfter(RunningServer.RESPONSE_TIMEOUT);
  }

  private ListenableFuture<CampaignResponse> campaign(long leaseId, String value) {
    var request =
        CampaignRequest.newBuilder()
            .setName(NAME)
            .setLease(leaseId)
            .setValue(ByteString.copyFromUtf8(value));
    return ElectionGrpc.newFutureStub(server.channel()).campaign(request.build());
  }

  private static LeaderKey elected(ListenableFuture<CampaignResponse> call) throws Exception {
    return call.get(RunningServer.RESPONSE_TIMEOUT.toSeconds(), TimeUnit.SECONDS).getLeader();
  }

  private static LeaderRequest request() {
    return LeaderRequest.newBuilder().setName(NAME).build();
  }

  private static String value(Iterator<LeaderResponse> observed) {
    return observed.next().getKv().getValue().toStringUtf8();
  }

  private void proclaim(LeaderKey leader, ByteString value) {
    var _ =
        election().proclaim(ProclaimRequest.newBuilder().setLeader(leader).setValue(value).build());
  }

  private void resign(LeaderKey leader) {
    var _ = election().resign(ResignRequest.newBuilder().setLeader(leader).build());
  }
}
