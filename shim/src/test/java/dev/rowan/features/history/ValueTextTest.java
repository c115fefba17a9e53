package dev.rowan.features.history;

import static dev.rowan.features.history.kubernetes.ExpensiveValues.field;
import static dev.rowan.features.history.kubernetes.ExpensiveValues.joined;
import static dev.rowan.features.history.kubernetes.ExpensiveValues.nested;
import static dev.rowan.features.history.kubernetes.ExpensiveValues.protobuf;
import static dev.rowan.features.history.kubernetes.ExpensiveValues.utf8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.params.provider.Arguments.argumentSet;

import com.google.protobuf.ByteString;
import dev.rowan.features.history.kubernetes.Frames;
import dev.rowan.proto.mvccpb.KeyValue;
import dev.rowan.proto.rowanpb.HistoryRow;
import dev.rowan.proto.rowanpb.ValueForm;
import java.util.Base64;
import java.util.HexFormat;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.MethodSource;
import org.junit.jupiter.params.provider.ValueSource;

class ValueTextTest {
  private static final String PLAIN = "sesame";
  private static final String BASE64 = "c2VzYW1l";
  private static final String JSON = "{\"kind\":\"Secret\",\"apiVersion\":\"v1\",%s}";
  private static final String DATA = "\"data\":{\"a\":\"" + BASE64 + "\"}";
  private static final String YAML =
      "apiVersion: v1\ndata:\n  a: " + BASE64 + "\nkind: Secret\nmetadata:\n  name: s\n";
  private static final ByteString MESSAGE =
      field(2, field(1, utf8("a")).concat(field(2, utf8(PLAIN))));

  static HistoryRow row(String key, ByteString value, ValueForm form, boolean showSecrets) {
    HistoryRow.Builder row = HistoryRow.newBuilder().setKv(KeyValue.newBuilder().setKey(utf8(key)));
    ValueText.put(value, new RowFormatter.Form(form, showSecrets), row);
    return row.build();
  }

  private static ByteString json(String fields) {
    return utf8(JSON.formatted(fields));
  }

  static Stream<Arguments> secrets() {
    ByteString stored = protobuf("v1", "Secret", MESSAGE);
    String deep = "\"a\":" + nested(20_000, "1");
    return Stream.of(
        argumentSet("JSON", json(DATA)),
        argumentSet("JSON after a space", utf8(" " + JSON.formatted(DATA))),
        argumentSet("JSON that is cut", utf8(JSON.formatted(DATA).replace("}}", ""))),
        argumentSet("JSON beyond a limit", json(DATA + "," + deep)),
        argumentSet(
            "a kind after the limit", utf8("{" + deep + "," + JSON.formatted(DATA).substring(1))),
        argumentSet("data that is no map", json("\"data\":[\"" + BASE64 + "\"]")),
        argumentSet("a field with another name", json(DATA.replace("data", "Data"))),
        argumentSet(
            "an earlier value in a short annotation",
            json(
                "\"metadata\":{\"annotations\":{\"kubectl.kubernetes.io/last-applied-configuration\":"
                    + "\"{\\\"stringData\\\":{\\\"a\\\":\\\"sesame\\\"}}\"}}")),
        argumentSet("YAML", utf8(YAML)),
        argumentSet("YAML that is damaged", utf8(YAML.replace("data:\n  a", "data: [\n  a"))),
        argumentSet("YAML after another document", utf8("apiVersion: v1\nkind: Pod\n---\n" + YAML)),
        argumentSet("protobuf", stored),
        argumentSet("compressed protobuf", Frames.deflated(stored)),
        argumentSet("protobuf in a frame", Frames.stored(stored)),
        argumentSet("compressed YAML that is damaged", Frames.deflated(utf8(YAML + "\n[{"))),
        argumentSet("protobuf that is cut", stored.concat(utf8("\32\177"))),
        argumentSet("protobuf around JSON", protobuf("v1", "Pod", json(DATA))),
        argumentSet(
            "protobuf in base64", utf8(Base64.getEncoder().encodeToString(stored.toByteArray()))),
        argumentSet(
            "CBOR",
            ByteString.fromHex("d9d9f7a34464617461a14161d6")
                .concat(utf8("FsesameDkindFSecretJapiVersionBv1"))));
  }

  @ParameterizedTest
  @MethodSource("secrets")
  void secretIsHiddenRegardlessOfKey(ByteString value) {
    assertHidden("/anywhere", value);
  }

  @Test
  void damagedSecretIsRecognizedByItsKey() {
    assertHidden("/registry/secrets/shop/s", utf8(PLAIN));
    assertHidden("/tenant/secrets/shop/s", Frames.deflated(utf8(YAML)).substring(0, 30));
    assertHidden("/tenant/secrets/shop/s", protobuf("v1", "Sacred", MESSAGE));
    assertHidden("/tenant/secrets/shop/s", utf8(YAML.substring(0, YAML.indexOf("kind"))));
  }

  private static void assertHidden(String key, ByteString value) {
    HistoryRow text = row(key, value, ValueForm.TEXT, false);
    HistoryRow raw = row(key, value, ValueForm.RAW, false);

    assertThat(text.getHidden()).isTrue();
    assertThat(text.getText())
        .doesNotContain(PLAIN, BASE64, hex(PLAIN), hex(BASE64), "# 0", "azhz");
    assertThat(raw.getHidden()).isTrue();
    assertThat(raw.getKv().getValue()).isEmpty();
    assertThat(row(key, value, ValueForm.RAW, true).getKv().getValue()).isEqualTo(value);
    assertThat(row(key, value, ValueForm.TEXT, true).getText()).isNotEqualTo(text.getText());
  }

  private static String hex(String text) {
    return HexFormat.of().formatHex(utf8(text).toByteArray());
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "a password of another program",
        "# a comment\r\napiVersion: example.com/v1\r\nkind: Secret\r\ndata: {a: b}\r\n"
      })
  void textThatIsNotAKubernetesSecretIsUnchanged(String text) {
    HistoryRow row = row("/app/secrets/db/password", utf8(text), ValueForm.TEXT, false);

    assertThat(row.getText()).isEqualTo(text);
    assertThat(row.getHidden()).isFalse();
  }

  @Test
  void referenceToSecretIsNotHidden() {
    ByteString value = utf8("{\"ref\":" + JSON.formatted("\"name\":\"a\"") + "}");

    assertThat(row("/app/settings", value, ValueForm.TEXT, false).getHidden()).isFalse();
  }

  @Test
  void secretValuesCopiedIntoAnnotationsAreHiddenInLargeSecret() {
    String data = joined(50_000, i -> "\"k" + i + "\":\"v-" + i + ".\"");
    String annotations = joined(20_000, i -> "\"a" + i + "\":\"is v-" + i * 10 + ".\"");
    ByteString value =
        json("\"data\":{" + data + "},\"metadata\":{\"annotations\":{" + annotations + "}}");

    assertThat(row("/a", value, ValueForm.TEXT, false).getText().lines())
        .filteredOn(line -> line.matches(" +a(4999|5000): .*"))
        .containsExactly("    a4999: (hidden)", "    a5000: is v-50000.");
  }
}
