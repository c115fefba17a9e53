package dev.rowan.store.quota;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import dev.rowan.store.index.KeyIndex;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/**
 * Tests how the store's growth is attributed to keys and prefixes. Sizes are percentages of the
 * quota, and each case lists how much each key has grown since the baseline.
 */
final class OffendersTest {
  private static Usage usage(Map<String, Integer> keys) {
    Map<KeyOwner, Long> owners = new HashMap<>();
    keys.forEach((key, bytes) -> {
      Set<KeyOwner> all =
          new HashSet<>(KeyOwner.of(ByteString.copyFromUtf8(key), new KeyIndex().view()));
      all.add(KeyOwner.STORE);
      // A key that ends with * represents many small keys.
      all.removeIf(owner -> owner.prefix().toStringUtf8().contains("*"));
      all.forEach(owner -> owners.merge(owner, (long) bytes, Long::sum));
    });
    return new Usage(owners, 0);
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          /r/a/*=11                                      |
          /r/a/*=13                                      | /r/a/
          /r/a/*=13 /r/b/*=3 /p/a/*=5                    | /r/a/
          /r/a/*=27 /r/b/*=12 /r/c/*=1                   | /r/a/ /r/b/
          /r/a/hot=27 /r/a/warm=13                       | /r/a/hot /r/a/warm
          /r/a/*=7 /r/b/*=6                              | /r/a/ /r/b/
          /r/a/*=3 /r/b/*=3 /r/c/*=3 /r/d/*=3 /r/e/*=3   | /r/
          /r/*/*=13                                      | /r/
          /r/*/*=13 /r/a/*=13                            | /r/ /r/a/
          /r/a/hot=13 /r/a/*=2                           | /r/a/hot
          /r/a/*=13 /p/a/*=13                            | /p/a/ /r/a/
          /r/a/*=13 /old/a/*=-20                         | /r/a/
          /registry/hot=13                               | /registry/hot
          /registry/*=13                                 | keys outside of the larger resources
          hot=13                                         | hot
          *=13                                           | keys outside of the larger resources
          """)
  void growthIsAttributedToNarrowestPrefixThatCausedIt(String growth, @Nullable String expected) {
    Map<String, Integer> before = Map.of("/old/a/*", 50, "/p/a/*", 10);
    Map<String, Integer> now = new HashMap<>(before);
    for (String each : growth.split(" +", -1)) {
      String[] parts = each.split("=", -1);
      now.merge(parts[0], Integer.parseInt(parts[1]), Integer::sum);
    }

    Map<KeyOwner, Long> found = Offenders.find(usage(now), usage(before), 12, false);

    assertThat(
            found.keySet().stream().map(KeyOwner::text).sorted().collect(Collectors.joining(" ")))
        .isEqualTo(expected == null ? "" : expected);
  }

  @Test
  void smallGrowingPrefixesAreBlamedInsteadOfLargeStablePrefix() {
    Map<String, Integer> before = Map.of("/pods/a/*", 700);
    Map<String, Integer> now = new HashMap<>(Map.of("/pods/a/*", 720));
    IntStream.range(0, 40).forEach(kind -> now.put("/" + kind + "/a/*", 5));

    assertThat(Offenders.find(usage(now), usage(before), 50, false)).isEmpty();
    assertThat(
            Offenders.find(usage(now), usage(before), 50, true).keySet().stream()
                .map(KeyOwner::text))
        .hasSize(40)
        .doesNotContain("/pods/", "/pods/a/");
  }

  @Test
  void compressionRatioReflectsNewDataRatherThanExistingData() {
    var baseline = new Usage(Map.of(KeyOwner.STORE, 700L), 70);

    assertThat(new Usage(Map.of(KeyOwner.STORE, 712L), 82).compressionSince(baseline)).isEqualTo(1);
    assertThat(new Usage(Map.of(KeyOwner.STORE, 820L), 82).compressionSince(baseline))
        .isEqualTo(10);
  }
}
