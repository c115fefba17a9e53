package dev.rowan.store.index;

import static org.assertj.core.api.Assertions.assertThat;

import dev.rowan.dialects.RowId;
import dev.rowan.harness.Seed;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.TreeMap;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class SortedRunTest {
  private static final long SEED = Seed.get();

  /** Bytes that are easily confused with the end of a key, or misordered if treated as signed. */
  private static final byte[] ALPHABET = {0, 1, 0x7f, (byte) 0x80, (byte) 0xff};

  @Test
  void noRowsMakeAnEmptyRun() {
    assertThat(SortedRun.of(new ArrayList<>()).size()).isZero();
  }

  /** The long prefixes end before, at and after the last offset that a code can address. */
  @ParameterizedTest
  @ValueSource(ints = {0, 1, 2, 7, 16_378, 16_379, 16_382, 40_000})
  void mergedRunsListEachKeyOnceInOrderWithAllItsRows(int prefixBytes) {
    Random random = new Random(SEED + prefixBytes);
    Map<byte[], List<Long>> expected = new TreeMap<>(Arrays::compareUnsigned);
    SortedRun merged = SortedRun.of(new ArrayList<>());
    long revision = 0;
    for (int run = 0; run < 20; run++) {
      List<KeyEntry> rows = new ArrayList<>();
      for (int left = random.nextInt(300); left > 0; left--) {
        byte[] key = randomKey(random, prefixBytes);
        long id = RowId.of(++revision, 0);
        rows.add(KeyEntry.of(key, id, 1, 1, 0, 0));
        expected.computeIfAbsent(key, _ -> new ArrayList<>()).add(id);
      }
      merged = merged.merge(SortedRun.of(rows), KeyEntry::followedBy);
    }

    assertThat(Stream.generate(merged::take).limit(merged.size()).map(SortedRunTest::ids))
        .containsExactlyElementsOf(expected.values());
  }

  /** Returns a short random suffix, which usually follows the common prefix. */
  private static byte[] randomKey(Random random, int prefixBytes) {
    int start = random.nextInt(8) == 0 ? 0 : prefixBytes;
    byte[] key = new byte[start + random.nextInt(7)];
    for (int i = start; i < key.length; i++) {
      key[i] = ALPHABET[random.nextInt(ALPHABET.length)];
    }
    return key;
  }

  private static List<Long> ids(KeyEntry entry) {
    long[] ids = new long[entry.changesKept()];
    entry.copyIds(ids.length, ids, 0);
    return Arrays.stream(ids).boxed().toList();
  }
}
