package dev.rowan.base.etcd;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Tests how {@code key} and {@code range_end} define a range of keys (C-3). */
class KeyRangeTest {
  private static byte[] bytes(String key) {
    return key.getBytes(StandardCharsets.ISO_8859_1);
  }

  private static KeyRange range(String key, String end) {
    return KeyRange.of(ByteString.copyFrom(bytes(key)), ByteString.copyFrom(bytes(end)));
  }

  private static List<String> in(KeyRange range) {
    return Stream.of("", "a", "a\0", "b", "bz", "c", "\u007f", "\u0080", "\u00ff")
        .filter(key -> range.contains(bytes(key)))
        .toList();
  }

  @Test
  void emptyRangeEndSelectsSingleKey() {
    KeyRange range = range("a", "");

    assertThat(range.single()).isTrue();
    assertThat(in(range)).containsExactly("a");
    assertThat(range.to()).isEqualTo(bytes("a\0"));
  }

  @Test
  void rangeExcludesItsEndKey() {
    assertThat(in(range("a", "c"))).containsExactly("a", "a\0", "b", "bz");
    assertThat(range("a", "a\0").single()).isFalse();
  }

  @Test
  void zeroByteAsRangeEndMeansNoUpperBound() {
    KeyRange range = range("bz", "\0");

    assertThat(range.to()).isNull();
    assertThat(in(range)).containsExactly("bz", "c", "\u007f", "\u0080", "\u00ff");
    assertThat(in(KeyRange.all())).hasSize(9);
  }

  @Test
  void keysAreComparedAsUnsignedBytes() {
    assertThat(in(range("\u007f", "\u00ff"))).containsExactly("\u007f", "\u0080");
  }

  @ParameterizedTest
  @CsvSource({"a,b,false", "a,a,true", "b,a,true", "a,'',false"})
  void rangeIsEmptyIfEndIsNotAfterStart(String key, String end, boolean empty) {
    assertThat(range(key, end).empty()).isEqualTo(empty);
  }

  private static String endOf(String prefix) {
    return KeyRange.endOf(ByteString.copyFrom(bytes(prefix))).toString(StandardCharsets.ISO_8859_1);
  }

  @Test
  void prefixRangeEndsAtIncrementedPrefix() {
    assertThat(endOf("/a")).isEqualTo("/b");
    assertThat(endOf("a\u00ff")).isEqualTo("b");
    assertThat(endOf("\u007f")).isEqualTo("\u0080");
  }

  @Test
  void prefixThatIsEmptyOrAllFfBytesHasNoUpperBound() {
    assertThat(endOf("")).isEqualTo("\0");
    assertThat(endOf("\u00ff\u00ff")).isEqualTo("\0");
  }
}
