package dev.rowan.store.watch;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import dev.rowan.base.etcd.KeyRange;
import dev.rowan.harness.Seed;
import dev.rowan.harness.Suite;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Random;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Applies random changes to the tree and compares it with a plain list. To reproduce a run, pass
 * {@code -Drowan.seed=} with the seed that it printed.
 */
@Suite.Seeds
class RangeTreeTest {
  private static final long SEED = Seed.get();

  /**
   * The bytes that keys are built from. There are only a few, so that ranges overlap. Some are
   * negative, so that the test fails if bytes are compared as signed values.
   */
  private static final byte[] BYTES = {0, 1, 'a', 'b', 127, -128, -1};

  private final RangeTree<KeyRange> tree = new RangeTree<>();

  @ParameterizedTest
  @ValueSource(ints = {1, 2, 3})
  void lookupsMatchALinearSearch(int keyBytesMax) {
    Random random = new Random(SEED + keyBytesMax);
    List<KeyRange> list = new ArrayList<>();
    for (int step = 0; step < 5_000; step++) {
      // Long phases of growth alternate with long phases of shrinking.
      boolean grows = step % 1_000 < 600;
      if (list.isEmpty() || random.nextInt(10) < (grows ? 8 : 2)) {
        add(list, range(random, keyBytesMax));
      } else {
        KeyRange removed = list.remove(random.nextInt(list.size()));
        tree.remove(removed);
        assertThat(tree.get(removed)).isNull();
      }

      byte[] key = key(random, keyBytesMax);
      assertThat(containing(key))
          .containsExactlyInAnyOrderElementsOf(list.stream().filter(r -> r.contains(key)).toList());
      assertThat(tree.isEmpty()).isEqualTo(list.isEmpty());
    }
  }

  private void add(List<KeyRange> list, KeyRange range) {
    int known = list.indexOf(range);
    if (known >= 0) {
      assertThat(tree.get(range)).isSameAs(list.get(known));
    } else {
      assertThat(tree.get(range)).isNull();
      tree.add(range, range);
      list.add(range);
    }
  }

  private List<KeyRange> containing(byte[] key) {
    List<KeyRange> found = new ArrayList<>();
    tree.forEachContaining(key, found::add);
    return found;
  }

  /** If the tree degenerated into a list, the recursion would overflow the stack. */
  @Test
  void treeStaysBalancedWhenRangesAreAddedInOrder() {
    int ranges = 100_000;
    for (int i = 0; i < ranges; i++) {
      KeyRange range =
          range(String.format(Locale.ROOT, "%06d", i), String.format(Locale.ROOT, "%06d", i + 1));
      tree.add(range, range);
    }

    assertThat(containing("050000x".getBytes(UTF_8))).containsExactly(range("050000", "050001"));
  }

  private static KeyRange range(String from, String to) {
    return KeyRange.of(ByteString.copyFromUtf8(from), ByteString.copyFromUtf8(to));
  }

  /** Returns a random non-empty range, which may have no upper bound. */
  private static KeyRange range(Random random, int keyBytesMax) {
    KeyRange range;
    do {
      ByteString from = ByteString.copyFrom(key(random, keyBytesMax));
      ByteString to = ByteString.copyFrom(key(random, keyBytesMax));
      range = KeyRange.of(from, to);
    } while (range.empty());
    return range;
  }

  private static byte[] key(Random random, int bytesMax) {
    byte[] key = new byte[1 + random.nextInt(bytesMax)];
    for (int i = 0; i < key.length; i++) {
      key[i] = BYTES[random.nextInt(BYTES.length)];
    }
    return key;
  }
}
