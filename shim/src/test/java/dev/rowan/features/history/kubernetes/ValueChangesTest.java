package dev.rowan.features.history.kubernetes;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

class ValueChangesTest {
  @Test
  void itemsWithTheSameNameAreMatchedInOrder() {
    String before =
        """
        subjects:
        - {name: default, namespace: shop}
        - {name: admin, namespace: shop}
        - {name: default, namespace: test}
        """;

    assertThat(ValueChanges.between(before, before.replace("default, namespace: shop", "default")))
        .containsExactly("subjects[default].namespace: removed, was shop");
    assertThat(ValueChanges.between(before, before.replace("test", "live")))
        .containsExactly("subjects[default#2].namespace: test → live");
  }

  @Test
  void valuesThatExceedDecodingLimitsAreComparedAsText() {
    String before = ExpensiveValues.aliases().toStringUtf8();

    assertThat(ValueChanges.between(before + "z: old\n", before + "z: new\n"))
        .containsExactly(
            "compared as text, because its fields need more than 32 MiB of memory",
            "after " + (before.length() + 3) + " characters: old → new");
  }

  /** Written out in full, the paths of all fields would total 100 GB. */
  @Test
  void longPathSharedByManyFieldsIsShortened() {
    String before =
        "{\"" + "k".repeat(1_000_000) + "\":" + ExpensiveValues.list("0", 100_000) + "}";

    assertThat(ValueChanges.between(before, before.replace('0', '1')))
        .hasSize(21)
        .endsWith("and 99980 more")
        .first()
        .asString()
        .endsWith("kkk[0]: 0 → 1")
        .hasSizeLessThan(600);
  }
}
