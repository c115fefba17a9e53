package dev.rowan.base.kubernetes;

import com.google.protobuf.ByteString;
import com.google.protobuf.UnknownFieldSet;
import java.util.function.IntFunction;
import java.util.stream.Collectors;
import java.util.stream.IntStream;

/** Values that fit into a request, and cost far more than their size to decode or print. */
public final class Extremes {
  private Extremes() {}

  /** A custom resource in JSON. */
  public static ByteString widget(String spec) {
    return utf8(
        "{\"apiVersion\":\"example.com/v1\",\"kind\":\"Widget\","
            + "\"metadata\":{\"name\":\"w\",\"namespace\":\"shop\"},\"spec\":"
            + spec
            + "}");
  }

  /** JSON within so many objects. */
  public static String nested(int levels, String inner) {
    return "{\"a\":".repeat(levels) + inner + "}".repeat(levels);
  }

  /** A list of JSON with one item many times. */
  public static String list(String item, int times) {
    return "[" + (item + ",").repeat(times - 1) + item + "]";
  }

  /** Numbered texts, with commas between them. */
  public static String joined(int times, IntFunction<String> text) {
    return IntStream.range(0, times).mapToObj(text).collect(Collectors.joining(","));
  }

  /** A pod in protobuf whose containers have two bytes each. */
  public static ByteString emptyContainers(int count) {
    ByteString metadata = field(1, field(1, utf8("p")));
    return protobuf("v1", "Pod", metadata.concat(field(2, utf8("\22\0".repeat(count)))));
  }

  /** YAML of a few hundred bytes that stands for a billion texts. */
  public static ByteString aliases() {
    StringBuilder yaml =
        new StringBuilder("apiVersion: v1\nkind: ConfigMap\nmetadata: {name: c}\na0: &a0 x\n");
    for (int i = 1; i <= 30; i++) {
      yaml.append("a%d: &a%d [*a%d, *a%d]\n".formatted(i, i, i - 1, i - 1));
    }
    return utf8(yaml.toString());
  }

  /** A message as kube-apiserver stores it. */
  public static ByteString protobuf(String apiVersion, String kind, ByteString message) {
    return utf8("k8s\0")
        .concat(field(1, field(1, utf8(apiVersion)).concat(field(2, utf8(kind)))))
        .concat(field(2, message));
  }

  /** A field of protobuf with a length. */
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
