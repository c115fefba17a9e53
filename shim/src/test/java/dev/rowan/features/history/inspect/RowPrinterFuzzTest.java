package dev.rowan.features.history.inspect;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import dev.rowan.fuzz.FuzzContract;
import dev.rowan.proto.mvccpb.KeyValue;
import dev.rowan.proto.rowanpb.HistoryRow;
import java.nio.charset.StandardCharsets;
import java.util.List;

/**
 * Checks that arbitrary keys and values can be printed and compared without emitting terminal
 * control characters.
 */
class RowPrinterFuzzTest extends FuzzContract {
  private static final String YAML =
      "apiVersion: v1\n\"a\\e\": &a [{name: \"\\u202e\\r\"}, 1.5, {}]\nb: *a\n";

  @Override
  protected List<byte[]> samples() {
    return texts(YAML, "{\"a\":[1,{\"name\":\"\\u009b\"}]}", "text\r\u2066\n");
  }

  @Override
  protected List<String> tokens() {
    return List.of("*a", "&a ", "[", "{}", "null", "\u001b", "\u007f", "\u200f", "\\x9b", "? ");
  }

  @Override
  protected void read(byte[] input) {
    HistoryRow row =
        HistoryRow.newBuilder()
            .setKv(KeyValue.newBuilder().setKey(ByteString.copyFrom(input)).setModRevision(3))
            .setText(new String(input, StandardCharsets.UTF_8))
            .build();
    StringBuilder out = new StringBuilder();
    for (RowPrinter printer :
        List.of(
            RowPrinter.Table.of(out::append),
            new RowPrinter.Documents(out::append, true, false),
            new RowPrinter.JsonLines(out::append),
            new RowPrinter.Changes(out::append))) {
      printer.print(row);
      printer.print(row.toBuilder().setText(YAML).build());
      printer.end();
    }
    assertThat(out)
        .doesNotContainPattern(
            "[\\p{Cc}\\u061c\\u200e\\u200f\\u2028-\\u202e\\u2066-\\u2069&&[^\\n\\t]]");
  }
}
