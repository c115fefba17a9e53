package dev.rowan.base.etcd;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

class EtcdErrorTest {
  /** Covers rule W-5 of the contract. */
  @Test
  void errorTextIsFormattedAsInGo() {
    assertThat(EtcdError.COMPACTED.goText())
        .isEqualTo(
            "rpc error: code = OutOfRange desc ="
                + " etcdserver: mvcc: required revision has been compacted");
    assertThat(EtcdError.TOO_MANY_REQUESTS.goText())
        .isEqualTo("rpc error: code = Unknown desc = etcdserver: too many requests");
  }

  @Test
  void exceptionsCarryTheirErrorAndItsStatus() {
    for (EtcdError error : EtcdError.values()) {
      assertThat(error.exception().error()).isEqualTo(error);
      assertThat(error.exception().getStatus()).isEqualTo(error.status());
    }
  }
}
