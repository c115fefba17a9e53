package dev.rowan.store.auth;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import dev.rowan.base.etcd.KeyRange;
import dev.rowan.harness.Seed;
import dev.rowan.harness.Suite;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import org.junit.jupiter.api.Test;

/**
 * Tests A-13: a single key must be covered by one permission, and a range must be covered by the
 * union of all permissions.
 */
@Suite.Seeds
class KeyIntervalsTest {
  private static final String OPEN = "\0";

  private static KeyRange range(String key, String end) {
    return KeyRange.of(ByteString.copyFromUtf8(key), ByteString.copyFromUtf8(end));
  }

  private static KeyRange key(String key) {
    return range(key, "");
  }

  private static KeyIntervals union(KeyRange... ranges) {
    return KeyIntervals.union(List.of(ranges));
  }

  @Test
  void emptyUnionCoversNoKey() {
    assertThat(union().covers(key("a"))).isFalse();
    assertThat(union().covers(range("a", OPEN))).isFalse();
  }

  @Test
  void singleKeyGrantCoversOnlyThatKey() {
    KeyIntervals b = union(key("b"));

    assertThat(b.covers(key("b"))).isTrue();
    assertThat(b.covers(range("b", "b\0"))).isTrue();
    assertThat(b.covers(key("a"))).isFalse();
    assertThat(b.covers(key("b\0"))).isFalse();
    assertThat(b.covers(range("b", "c"))).isFalse();
    assertThat(b.covers(range("b", OPEN))).isFalse();
  }

  @Test
  void rangeEndIsExclusive() {
    KeyIntervals b = union(range("b", "d"));

    assertThat(b.covers(key("b"))).isTrue();
    assertThat(b.covers(key("c\u007f"))).isTrue();
    assertThat(b.covers(key("d"))).isFalse();
    assertThat(b.covers(range("b", "d"))).isTrue();
    assertThat(b.covers(range("a", "d"))).isFalse();
    assertThat(b.covers(range("c", "d\0"))).isFalse();
  }

  @Test
  void adjacentAndOverlappingGrantsAreMerged() {
    KeyIntervals merged = union(range("e", "g"), range("a", "c"), range("b", "e"), key("x"));

    assertThat(merged.covers(range("a", "g"))).isTrue();
    assertThat(merged.covers(range("b", "f"))).isTrue();
    assertThat(merged.covers(range("a", "h"))).isFalse();
    assertThat(merged.covers(range("f", "x"))).isFalse();
    assertThat(merged.covers(key("x"))).isTrue();
  }

  @Test
  void singleKeyIsMergedWithAdjacentRange() {
    KeyIntervals merged = union(range("a\0", "b"), key("a"));

    assertThat(merged.covers(range("a", "b"))).isTrue();
  }

  @Test
  void gapBetweenGrantsIsNotCovered() {
    KeyIntervals apart = union(range("a", "b"), range("b\0", "c"));

    assertThat(apart.covers(range("a", "c"))).isFalse();
    assertThat(apart.covers(key("b"))).isFalse();
  }

  @Test
  void onlyOpenEndedGrantCoversOpenEndedRange() {
    assertThat(union(range("a", "\u007f")).covers(range("a", OPEN))).isFalse();
    assertThat(union(range("a", OPEN)).covers(range("a", OPEN))).isTrue();
    assertThat(union(range("a", OPEN)).covers(range("c", "d"))).isTrue();
    assertThat(union(range("a", OPEN)).covers(range("\0", OPEN))).isFalse();
    assertThat(union(range("a", "b"), range("b", OPEN)).covers(range("a", OPEN))).isTrue();
    assertThat(union(range("a", OPEN), range("b", "c")).covers(range("d", OPEN))).isTrue();
  }

  @Test
  void invertedRangeIsCoveredIfItsStartKeyIsCovered() {
    assertThat(union(range("b", "c")).covers(range("b", "a"))).isTrue();
    assertThat(union(range("b", "c")).covers(range("c", "b"))).isFalse();
  }

  @Test
  void coverageOfRandomRangesMatchesKeyByKeyCheck() {
    long seed = Seed.get();
    Random random = new Random(seed);
    for (int round = 0; round < 2_000; round++) {
      List<KeyRange> granted = new ArrayList<>();
      for (int i = random.nextInt(5); i >= 0; i--) {
        granted.add(anyRange(random));
      }
      KeyIntervals union = KeyIntervals.union(granted);
      KeyRange wanted = anyRange(random);
      boolean all = true;
      for (char letter = 'a'; letter <= 'l'; letter++) {
        byte[] key = {(byte) letter};
        boolean open = wanted.to() == null && granted.stream().noneMatch(r -> r.to() == null);
        all &= !open && (!wanted.contains(key) || granted.stream().anyMatch(r -> r.contains(key)));
      }

      assertThat(union.covers(wanted)).as("seed %s, round %s", seed, round).isEqualTo(all);
    }
  }

  /** Returns a random, non-empty range within the letters a to j. */
  private static KeyRange anyRange(Random random) {
    char from = (char) ('a' + random.nextInt(9));
    char to = (char) (from + 1 + random.nextInt('k' - from));
    return range(String.valueOf(from), random.nextInt(8) == 0 ? OPEN : String.valueOf(to));
  }
}
