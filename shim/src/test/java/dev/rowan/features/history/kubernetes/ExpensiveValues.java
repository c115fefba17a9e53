package dev.rowan.features.history.kubernetes;

import com.google.protobuf.ByteString;
import com.google.protobuf.UnknownFieldSet;
import java.util.function.IntFunction;
import java.util.stream.Collectors;
import java.util.stream.IntStream;

/** Builds values that fit in a request, but are disproportionately expensive to decode or print. */
public final class ExpensiveValues {
  private ExpensiveValues() {}

  /** Returns a custom resource in JSON with the given spec. */
  public static ByteString widget(String spec) {
    return utf8(
        "{\"apiVersion\":\"example.com/v1\",\"kind\":\"Widget\","
            + "\"metadata\":{\"name\":\"w\",\"namespace\":\"shop\"},\"spec\":"
            + spec
            + "}");
  }

  /** Wraps a JSON value in the given number of nested objects. */
  public static String nested(int levels, String inner) {
    return "{\"a\":".repeat(levels) + inner + "}".repeat(levels);
  }

  /** Returns a JSON array that repeats one item the given number of times. */
  public static String list(String item, int times) {
    return "[" + (item + ",").repeat(times - 1) + item + "]";
  }

  /** Generates a string for each index, and joins the strings with commas. */
  public static String joined(int times, IntFunction<String> text) {
    return IntStream.range(0, times).mapToObj(text).collect(Collectors.joining(","));
  }

  /**
   * Returns a protobuf-encoded pod with empty containers, each of which occupies only two bytes.
   */
  public static ByteString emptyContainers(int count) {
    ByteString metadata = field(1, field(1, utf8("p")));
    return protobuf("v1", "Pod", metadata.concat(field(2, utf8("\22\0".repeat(count)))));
  }

  /** Returns a few hundred bytes of YAML whose aliases expand to a billion strings. */
  public static ByteString aliases() {
    StringBuilder yaml =
        new StringBuilder("apiVersion: v1\nkind: ConfigMap\nmetadata: {name: c}\na0: &a0 x\n");
    for (int i = 1; i <= 30; i++) {
      yaml.append("a%s: &a%s [*a%s, *a%s]\n".formatted(i, i, i - 1, i - 1));
    }
    return utf8(yaml.toString());
  }

  /** Wraps a message in kube-apiserver's storage envelope. */
  public static ByteString protobuf(String apiVersion, String kind, ByteString message) {
    return utf8("k8s\0")
        .concat(field(1, field(1, utf8(apiVersion)).concat(field(2, utf8(kind)))))
        .concat(field(2, message));
  }

  /** Encodes a length-delimited protobuf field. */
  public static ByteString field(int number, ByteString content) {
    return UnknownFieldSet.newBuilder()
        .addField(number, UnknownFieldSet.Field.newBuilder().addLengthDelimited(content).build())
        .build()
        .toByteString();
  }

  public static ByteString utf8(String text) {
    return ByteString.copyFromUtf8(text);
  }
}
