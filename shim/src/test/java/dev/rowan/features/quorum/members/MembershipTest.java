package dev.rowan.features.quorum.members;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.ByteString;
import com.google.protobuf.InvalidProtocolBufferException;
import dev.rowan.base.etcd.EtcdError;
import dev.rowan.proto.rowanpb.Member;
import dev.rowan.proto.rowanpb.MemberChange;
import java.util.List;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Test;

/** Tests the member list as part of the replicated state. */
class MembershipTest {
  private static final Member ONE = MemberListTest.voter(1);
  private final Membership membership = new Membership(List.of(ONE));

  private static MemberChange.Builder change(long token) {
    return MemberChange.newBuilder().setToken(token);
  }

  private void begin() {
    membership.apply(change(1).setBegin(membership.view().toProto()).build());
  }

  @Test
  void initialMembersAreListedButNotStoredUntilClusterIsInitialized() {
    assertThat(membership.view().members()).containsExactly(ONE);
    assertThat(membership.toBytes()).isEmpty();

    begin();

    assertThat(membership.view().members()).containsExactly(ONE);
    assertThat(membership.toBytes()).isNotEmpty();
  }

  @Test
  void proposerReceivesOutcomeOfItsChange() {
    begin();
    var made = membership.outcome(2);
    var rejected = membership.outcome(3);
    membership.apply(change(2).setAdd(MemberListTest.voter(2)).build());
    membership.apply(change(3).setRemove(404).build());

    assertThat(made.resultNow().rejection()).isNull();
    assertThat(made.resultNow().memberList().members()).hasSize(2);
    assertThat(rejected.resultNow().rejection()).isEqualTo(EtcdError.MEMBER_NOT_FOUND);
  }

  @Test
  void loadingStoredListRestoresItAndNotifiesListeners() throws Exception {
    begin();
    Membership loaded = new Membership(List.of());
    AtomicInteger changes = new AtomicInteger();
    loaded.whenChanged(changes::incrementAndGet);

    loaded.load(membership.toBytes());

    assertThat(loaded.view()).isEqualTo(membership.view());
    assertThat(changes).hasValue(1);
    assertThatThrownBy(() -> loaded.load(ByteString.copyFromUtf8("nonsense")))
        .isInstanceOf(InvalidProtocolBufferException.class);
  }
}
