package dev.rowan.store.quota;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.ByteString;
import dev.rowan.dialects.LogException;
import dev.rowan.dialects.RowId;
import dev.rowan.proto.etcdserverpb.PutRequest;
import dev.rowan.store.index.KeyEntry;
import dev.rowan.store.index.KeyIndex;
import dev.rowan.store.index.KeyIndexView;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/**
 * Tests the fair policy after a flood of writes that the database has compressed by a factor of 20.
 */
final class CompressedStoreTest implements FairQuota.Batch {
  private static final int QUOTA_BYTES = 10_000_000;
  private static final int VALUE_BYTES = 20_000;

  private final KeyIndex index = new KeyIndex();
  private long revision = 1;
  private long usedBytes = 1;
  private final FairQuota quota =
      new FairQuota(
          new FairQuota.Space(QUOTA_BYTES, () -> usedBytes),
          new FairQuota.Space(1L << 30, () -> 0),
          Map.of(),
          index,
          new Baseline(),
          () -> false,
          () -> 0);

  @BeforeEach
  void floodWithReports() {
    floodUntilRefused("/registry/reports/a/", 20);
  }

  @Test
  void incompressibleSecondFloodLeavesSpaceForOtherPrefixes() {
    floodUntilRefused("/registry/secrets/b/", 1);

    assertThat((double) usedBytes / QUOTA_BYTES).isLessThan(0.92);
  }

  @Test
  void compactionIsWorthwhileWhenOldRevisionsUseThreePercentOfQuota() throws LogException {
    for (int i = 0; i < 15; i++) {
      put("/registry/secrets/b/loop", 1);
    }

    assertThat(quota.canMakeRoom(QuotaLevel.NEAR, view())).isTrue();
  }

  private void floodUntilRefused(String prefix, int compression) {
    assertThatThrownBy(
            () -> {
              while (usedBytes < QUOTA_BYTES) {
                put(prefix + revision, compression);
              }
            })
        .hasMessageContaining(prefix + " has filled the store");
  }

  private void put(String name, int compression) throws LogException {
    ByteString key = ByteString.copyFromUtf8(name);
    ByteString value = ByteString.copyFrom(new byte[VALUE_BYTES]);
    quota.admit(List.of(PutRequest.newBuilder().setKey(key).setValue(value).build()), this);
    index.put(key.toByteArray(), RowId.first(++revision), 0, VALUE_BYTES);
    index.publish(revision, -1, revision);
    usedBytes += VALUE_BYTES / compression;
  }

  @Override
  public KeyIndexView view() {
    return index.view();
  }

  @Override
  public ByteString value(KeyEntry entry) {
    return ByteString.copyFrom(new byte[VALUE_BYTES]);
  }

  @Override
  public void setMeta(String bucket, ByteString id, @Nullable ByteString blob) {}
}
