package dev.rowan.dialects;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.ByteString;
import org.junit.jupiter.api.Test;

/** Contract tests for {@link DatabaseLog#metaRows}. */
public interface MetaRowsContract extends LogFixture {
  @Override
  DatabaseLog log();

  @Test
  default void laggingReaderGetsCurrentMetaRowsOfOneBucket() throws LogException {
    MetaRow kept = new MetaRow("user", ByteString.copyFromUtf8("1"), ByteString.EMPTY);
    MetaRow removed = new MetaRow("user", ByteString.copyFromUtf8("2"), ByteString.EMPTY);
    log().append(batches().withMeta(removed, new MetaRow("lease", kept.id(), kept.blob())));
    Head known = log().head();

    log().append(batches().withMeta(kept, new MetaRow("user", removed.id(), null)));

    assertThat(log().metaRows(known, "user")).containsExactly(kept);
  }

  @Test
  default void readingMetaRowsFailsIfLogHasLostBatches() throws LogException {
    Head head = log().head();
    Head lost =
        new Head(head.position() + 1, head.revision(), head.compactRevision(), 7, head.clusterId());

    assertThatThrownBy(() -> log().metaRows(lost, "user")).isInstanceOf(LogException.Rewound.class);
    assertThat(log().metaRows(head, "user")).isEmpty();
  }
}
