package dev.rowan.dialects.postgres;

import static com.google.protobuf.UnsafeByteOperations.unsafeWrap;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.Random;
import org.junit.jupiter.api.Test;

class BackingArrayTest {
  @Test
  void wholeArrayIsNotCopied() {
    byte[] array = {1, 2, 3};

    assertThat(BackingArray.of(unsafeWrap(array))).isSameAs(array);
  }

  @Test
  void slicesConcatenationsAndBuffersKeepTheirContent() {
    byte[] array = new byte[1_000];
    new Random(1).nextBytes(array);
    ByteString whole = unsafeWrap(array);
    List<ByteString> others =
        List.of(
            ByteString.EMPTY,
            whole.substring(1),
            whole.substring(0, 999),
            whole.concat(whole),
            whole.substring(500).concat(whole.substring(0, 500)),
            unsafeWrap(ByteBuffer.allocateDirect(1_000).put(array).flip()));

    assertThat(others)
        .allSatisfy(bytes -> assertThat(BackingArray.of(bytes)).isEqualTo(bytes.toByteArray()));
  }
}
