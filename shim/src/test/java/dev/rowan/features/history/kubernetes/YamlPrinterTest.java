package dev.rowan.features.history.kubernetes;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.gson.JsonElement;
import com.google.gson.JsonObject;
import dev.rowan.base.kubernetes.GoText;
import dev.rowan.harness.Seed;
import dev.rowan.harness.Suite;
import java.util.Map;
import java.util.Objects;
import java.util.Random;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.snakeyaml.engine.v2.api.Load;
import org.snakeyaml.engine.v2.api.LoadSettings;

@Suite.Seeds
class YamlPrinterTest {
  /**
   * Fragments for building random strings. Most of the fragments have a special meaning in YAML.
   */
  private static final String[] PIECES = {
    " ", "  ", "\n", "\n\n", "\t", "\r\n", ":", ": ", " #", "#", "-", "- ", "?", "'", "\"", "\\",
    "{", "]", ",", "&", "*", "!", "|", ">", "%", "@", "~", "é", "😀", "\u0001", "\u0085", "\u2028",
    "\uFEFF", "0", "1", "true", "null", "word", "a long word that goes on ", "2026-01-02"
  };

  /**
   * Each case is a scalar in kubectl's output format, so it must be unchanged after being parsed
   * and printed.
   */
  @ParameterizedTest
  @ValueSource(
      strings = {
        "\"1e3\"",
        "\"0xff\"",
        "\"2026-01-02\"",
        "'a: b'",
        "'a #b'",
        "'-'",
        "'- a'",
        "-a",
        "'?'",
        "\"y\"",
        "\"1:30\"",
        "\"12:30:45\"",
        "\"1_000\"",
        "\"0o17\"",
        "\"089\"",
        "\"+1\"",
        "\".5\"",
        "1.2.3",
        "'@a'",
        "'a:'",
        "2026-01-02 03:04",
        "\"2026-01-02 03:04:05\"",
        "\"2026-12-18T03:10:00Z\"",
        "\"0b101\"",
        "\"0b-1\"",
        "'--- a'",
        "'...'",
        "\"~\"",
        "' a'",
        "'a '",
        "it's",
        "''''",
        "'\"q\"'",
        "a\\b",
        "é",
        "1,2",
        "\"\"",
        "\"null\""
      })
  void stringsAreQuotedAsInKubectl(String yaml) {
    String text = String.valueOf(load("a: " + yaml).get("a"));

    assertThat(print(text)).isEqualTo("a: " + yaml + "\n");
  }

  @Test
  void multiLineStringsArePrintedAsBlocksWherePossible() {
    assertThat(print("server {\n\tlisten 80; \n}\n"))
        .isEqualTo("a: |\n  server {\n  \tlisten 80; \n  }\n");
    assertThat(print("  a\nb")).isEqualTo("a: |2-\n    a\n  b\n");
    assertThat(print("a\n\n")).isEqualTo("a: |+\n  a\n\n");
    assertThat(print("a\u202e\nb")).isEqualTo("a: \"a\\u202E\\nb\"\n");
    assertThat(print("a\r\nb")).isEqualTo("a: \"a\\r\\nb\"\n");
  }

  @Test
  void longStringsAreFolded() {
    String words = "word ".repeat(20) + "end";

    assertThat(print(words))
        .isEqualTo("a: " + "word ".repeat(15) + "word\n  " + "word ".repeat(4) + "end\n");
  }

  @Test
  void randomStringsSurviveRoundTrip() {
    long seed = Seed.get();
    Random random = new Random(seed);
    for (int i = 0; i < 2_000; i++) {
      StringBuilder text = new StringBuilder();
      for (int pieces = random.nextInt(12); pieces >= 0; pieces--) {
        text.append(PIECES[random.nextInt(PIECES.length)]);
      }

      String yaml = print(text.toString());

      assertThat(load(yaml)).as("seed %s: %s", seed, yaml).isEqualTo(Map.of("a", text.toString()));
    }
  }

  /** Go's YAML library writes these escapes, although Rowan's printer doesn't. */
  @Test
  void yamlWrittenByKubeApiserverIsParsed() {
    assertThat(MappingParser.parse("a: \"\\N\\_\\U0001F600\"\nb: [12e5678, 1e+06, '1', null]\n"))
        .isEqualTo(
            MappingParser.parse("{\"a\":\"\u0085\u00a0😀\",\"b\":[\"12e5678\",1e6,\"1\",null]}"));
  }

  @Test
  void keysAreSortedAsInKubectl() {
    String yaml =
        """
        $ref: 1
        1a: 1
        a: 1
        a_b: 1
        a2: 1
        a10: 1
        aB: 1
        ab: 1
        """;
    JsonObject shuffled = new JsonObject();
    for (String key : "ab a10 aB a_b 1a a2 $ref a".split(" ", -1)) {
      shuffled.addProperty(key, 1);
    }

    assertThat(YamlPrinter.print(shuffled)).isEqualTo(yaml);
  }

  @Test
  void longAndMultiLineKeysSurviveRoundTrip() {
    String json =
        """
        {"%s": {"b": 1}, "x\\ny": [[1, {"c": []}], {}], "z": [null, true, 1.50, 1e21]}
        """
            .formatted("k".repeat(140));
    JsonElement tree = Objects.requireNonNull(MappingParser.parse(json));

    Map<?, ?> read = load(YamlPrinter.print((JsonObject) tree));

    assertThat(read)
        .hasToString(
            "{%s={b=1}, x\ny=[[1, {c=[]}], {}], z=[null, true, 1.5, 1.0E21]}"
                .formatted("k".repeat(140)));
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "0",
        "-5",
        "9223372036854775807",
        "18446744073709551615",
        "1e+20",
        "1.5",
        "1.2345675e+06",
        "1e-07",
        "1.234e-05",
        "-0.25"
      })
  void numbersAreFormattedAsInKubectl(String number) {
    assertThat(GoText.number(number)).isEqualTo(number);
  }

  private static String print(String text) {
    JsonObject object = new JsonObject();
    object.addProperty("a", text);
    return YamlPrinter.print(object);
  }

  private static Map<?, ?> load(String yaml) {
    return (Map<?, ?>) new Load(LoadSettings.builder().build()).loadFromString(yaml);
  }
}
