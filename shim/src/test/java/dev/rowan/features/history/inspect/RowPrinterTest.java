package dev.rowan.features.history.inspect;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import dev.rowan.proto.mvccpb.KeyValue;
import dev.rowan.proto.rowanpb.Explanation;
import dev.rowan.proto.rowanpb.HistoryRow;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

class RowPrinterTest {
  private final List<String> lines = new ArrayList<>();

  private static HistoryRow row(String key, long revision, String text) {
    return HistoryRow.newBuilder()
        .setKv(
            KeyValue.newBuilder()
                .setKey(ByteString.copyFromUtf8(key))
                .setCreateRevision(2)
                .setModRevision(revision))
        .setText(text)
        .build();
  }

  private String changes(HistoryRow newer, HistoryRow older) {
    RowPrinter printer = new RowPrinter.Changes(lines::add);
    printer.print(newer);
    printer.print(older);
    printer.end();
    return String.join("", lines);
  }

  /**
   * Parsing a value turns YAML escape sequences into real control characters, so they must be
   * escaped again.
   */
  @Test
  void controlCharactersInValueDiffsAreEscaped() {
    String printed =
        changes(row("a", 3, "\"x\\e\": \"\\e[2J\\nb\"\n"), row("a", 2, "\"x\\e\": old\n"));

    assertThat(printed).contains("    x\\u{1b}: old → \\u{1b}[2J\\nb\n").doesNotContain("\u001b");
  }

  @Test
  void jsonOutputEscapesControlCharacters() {
    new RowPrinter.JsonLines(lines::add).print(row("a", 2, "\u009b2J\u001b"));

    assertThat(lines.getFirst()).contains("\"\\u009b2J\\u001b\"");
  }

  @Test
  void lineBreaksInKeysAreEscaped() {
    HistoryRow row = row("a\nkind: Pod\u2028b\u001b", 2, "text");
    new RowPrinter.Documents(lines::add, true, false).print(row);
    RowPrinter.Table.of(lines::add).print(row);

    assertThat(lines.getFirst()).startsWith("# a\\nkind: Pod\\u{2028}b\\u{1b}, revision 2");
    assertThat(lines.getLast()).endsWith("created  a\\nkind: Pod\\u{2028}b\\u{1b}\n");
  }

  @Test
  void redirectedOutputKeepsCrLfButEscapesOtherControlCharacters() {
    HistoryRow row = row("a", 2, "one\r\ntwo\rfake\u202e\r\n");
    new RowPrinter.Documents(lines::add, false, true).print(row);
    new RowPrinter.Documents(lines::add, false, false).print(row);

    assertThat(lines)
        .containsExactly(
            "one\r\ntwo\\u{d}fake\\u{202e}\r\n", "one\\u{d}\ntwo\\u{d}fake\\u{202e}\\u{d}\n");
  }

  @Test
  void timestampsIncludeMillisecondsUnlessZero() {
    RowPrinter table = RowPrinter.Table.of(lines::add);
    HistoryRow row = row("a", 2, "text");
    table.print(row.toBuilder().setTimeMs(1_798_087_552_700L).build());
    table.print(row.toBuilder().setTimeMs(1_798_087_552_000L).build());

    assertThat(lines)
        .containsExactly(
            "TIME                        REVISION  CHANGE   KEY\n",
            "2026-12-24T04:45:52.700Z           2  created  a\n",
            "2026-12-24T04:45:52Z               2  created  a\n");
  }

  @Test
  void nonUtf8KeyBytesAreEscaped() {
    ByteString key = ByteString.copyFrom(new byte[] {'/', (byte) 0xff});
    HistoryRow row =
        HistoryRow.newBuilder().setKv(KeyValue.newBuilder().setKey(key)).setText("text").build();
    RowPrinter.Table.of(lines::add).print(row);

    assertThat(lines.getLast()).endsWith("  /\\377\n");
  }

  @Test
  void secretDiffWarnsThatHiddenValuesMayDiffer() {
    HistoryRow newer = row("a", 3, "same").toBuilder().setHidden(true).build();

    assertThat(changes(newer, row("a", 2, "same")))
        .contains("    hidden values may differ (--show-secrets)\n");
  }

  @Test
  void consecutiveStatusChangesArePrintedAsOne() {
    StringBuilder out = new StringBuilder();
    RowPrinter printer = new RowPrinter.Changes(out::append);

    Stream.of(5, 4, 3).forEach(revision -> printer.print(statusRow(revision, true)));
    printer.print(statusRow(2, false));
    printer.end();

    assertThat(out.toString().lines().filter(line -> line.contains("revision")))
        .containsExactly(
            "-  revision 5  changed, 0 bytes (the last of 3 status changes)",
            "-  revision 2  created, 0 bytes");
    assertThat(out.toString()).containsPattern("ready: 2 .+ 5");
  }

  private static HistoryRow statusRow(int revision, boolean statusOnly) {
    return HistoryRow.newBuilder()
        .setKv(KeyValue.newBuilder().setCreateRevision(2).setModRevision(revision))
        .setText("kind: Pod\nready: " + revision + "\n")
        .setExplanation(Explanation.newBuilder().setStatusOnly(statusOnly))
        .build();
  }
}
