package dev.rowan.features.backup.snapshot;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.ByteString;
import dev.rowan.features.backup.snapshot.bolt.DamagedException;
import java.util.HexFormat;
import org.junit.jupiter.api.Test;

class StoredLeaseTest {
  private static ByteString bytes(String hex) {
    return ByteString.copyFrom(HexFormat.of().parseHex(hex));
  }

  @Test
  void leaseIsEncodedInEtcdProtobufFormat() throws DamagedException {
    assertThat(StoredLease.encode(7, 100)).isEqualTo(bytes("08071064"));
    assertThat(StoredLease.encode(0, 0)).isEmpty();
    assertThat(StoredLease.decode(StoredLease.encode(-7, 100))).isEqualTo(new StoredLease(-7, 100));
  }

  @Test
  void remainingTtlIsIgnoredWhenDecoding() throws DamagedException {
    assertThat(StoredLease.decode(bytes("080710641832"))).isEqualTo(new StoredLease(7, 100));
  }

  @Test
  void truncatedLeaseIsRejected() {
    assertThatThrownBy(() -> StoredLease.decode(bytes("0807108080")))
        .isInstanceOf(DamagedException.class);
  }
}
