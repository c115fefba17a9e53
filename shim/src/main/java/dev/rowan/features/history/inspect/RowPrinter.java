package dev.rowan.features.history.inspect;

import com.google.gson.Gson;
import com.google.gson.GsonBuilder;
import com.google.gson.JsonObject;
import com.google.gson.JsonPrimitive;
import dev.rowan.base.kubernetes.LimitException;
import dev.rowan.features.history.kubernetes.ControlCharacters;
import dev.rowan.features.history.kubernetes.MappingParser;
import dev.rowan.features.history.kubernetes.RawValues;
import dev.rowan.features.history.kubernetes.ValueChanges;
import dev.rowan.proto.mvccpb.KeyValue;
import dev.rowan.proto.rowanpb.HistoryRow;
import java.time.Instant;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/** Prints a sequence of history rows in one output format. */
interface RowPrinter {
  void print(HistoryRow row);

  /** Finishes the output after the last row. */
  default void end() {}

  /**
   * Formats the timestamp of a row. Milliseconds are included unless they are 0, so that passing
   * the result to --at finds the row.
   */
  static String time(HistoryRow row) {
    return row.getTimeMs() == 0 ? "-" : Instant.ofEpochMilli(row.getTimeMs()).toString();
  }

  /** Returns a word that describes the row's change: a creation, an update or a deletion. */
  static String change(HistoryRow row) {
    KeyValue kv = row.getKv();
    return row.getDeleted()
        ? "deleted"
        : kv.getCreateRevision() == kv.getModRevision() ? "created" : "changed";
  }

  /** Prints a table of changes. */
  record Table(Consumer<String> out) implements RowPrinter {
    private static final String LINE = "%-24s  %10s  %-7s  %s%n";

    static Table of(Consumer<String> out) {
      out.accept(LINE.formatted("TIME", "REVISION", "CHANGE", "KEY"));
      return new Table(out);
    }

    @Override
    public void print(HistoryRow row) {
      out.accept(
          LINE.formatted(
              time(row),
              row.getKv().getModRevision(),
              change(row),
              VisibleText.of(HistoryPages.name(row))));
    }
  }

  /**
   * Prints each value as a separate document. If there are several keys, each document is preceded
   * by a comment with its key.
   */
  final class Documents implements RowPrinter {
    private final Consumer<String> out;
    private final boolean named;
    private final boolean crlf;
    private boolean started;

    /**
     * Creates the printer.
     *
     * @param crlf whether CR LF line endings in values are preserved
     */
    Documents(Consumer<String> out, boolean named, boolean crlf) {
      this.out = out;
      this.named = named;
      this.crlf = crlf;
    }

    @Override
    public void print(HistoryRow row) {
      if (started) {
        out.accept("---\n");
      }
      started = true;
      if (named) {
        out.accept(
            "# %s, revision %s, %s%s%n"
                .formatted(
                    VisibleText.of(HistoryPages.name(row)),
                    row.getKv().getModRevision(),
                    time(row),
                    row.getDeleted() ? ", deleted" : ""));
      }
      String text = crlf ? VisibleText.file(row.getText()) : VisibleText.lines(row.getText());
      out.accept(text.endsWith("\n") ? text : text + "\n");
    }
  }

  /** Prints one JSON object per line. */
  record JsonLines(Consumer<String> out) implements RowPrinter {
    private static final Gson GSON =
        new GsonBuilder().disableHtmlEscaping().serializeNulls().create();

    @Override
    public void print(HistoryRow row) {
      KeyValue kv = row.getKv();
      JsonObject line = new JsonObject();
      line.addProperty("key", HistoryPages.name(row));
      line.addProperty("revision", kv.getModRevision());
      if (row.getTimeMs() != 0) {
        line.addProperty("time", Instant.ofEpochMilli(row.getTimeMs()).toString());
      }
      line.addProperty("deleted", row.getDeleted());
      line.addProperty("createRevision", kv.getCreateRevision());
      line.addProperty("version", kv.getVersion());
      line.addProperty("lease", kv.getLease());
      line.addProperty("bytes", row.getValueBytes());
      addValue(row.getText(), line);
      // Gson escapes only some of the control characters.
      out.accept(ControlCharacters.replace(GSON.toJson(line), "\\u%04x"::formatted) + "\n");
    }

    /** Adds a Kubernetes object as a JSON object, and any other value as text. */
    private static void addValue(String text, JsonObject line) {
      JsonObject tree = null;
      String undecoded = "";
      try {
        tree = text.startsWith("apiVersion:") ? MappingParser.parse(text) : null;
        undecoded = tree == null ? "" : RawValues.comments(text);
      } catch (LimitException e) {
        undecoded = "# The value is text, because " + e.getMessage() + ".\n";
      }
      line.add("value", tree == null ? new JsonPrimitive(text) : tree);
      if (!undecoded.isEmpty()) {
        line.addProperty("undecoded", undecoded);
      }
    }
  }

  /**
   * Prints each change to a key as a diff against the key's previous value. Consecutive changes
   * that affect only a Kubernetes object's status are printed as one.
   */
  final class Changes implements RowPrinter {
    private final Consumer<String> out;

    /**
     * The row to print next. Rows arrive newest first, so it is buffered until it can be compared
     * with the key's preceding change.
     */
    private @Nullable HistoryRow newer;

    /** The number of earlier status changes that are folded into {@link #newer}. */
    private int folded;

    Changes(Consumer<String> out) {
      this.out = out;
    }

    @Override
    public void print(HistoryRow row) {
      HistoryRow waiting = newer;
      if (waiting != null && isStatusChange(waiting) && isStatusChange(row)) {
        folded++;
        return;
      }
      if (waiting != null) {
        describe(waiting, row);
      }
      newer = row;
      folded = 0;
    }

    private static boolean isStatusChange(HistoryRow row) {
      return row.getExplanation().getStatusOnly() && change(row).equals("changed");
    }

    @Override
    public void end() {
      HistoryRow waiting = newer;
      if (waiting != null) {
        describe(waiting, null);
      }
    }

    private void describe(HistoryRow row, @Nullable HistoryRow before) {
      String what = change(row);
      String manager = row.getExplanation().getManager();
      out.accept(
          "%s  revision %s  %s, %s bytes%s%s%n"
              .formatted(
                  time(row),
                  row.getKv().getModRevision(),
                  what,
                  row.getValueBytes(),
                  manager.isEmpty() ? "" : ", by " + VisibleText.of(manager),
                  folded == 0 ? "" : " (the last of " + (folded + 1) + " status changes)"));
      if (what.equals("changed") && before != null && !before.getDeleted()) {
        ValueChanges.between(before.getText(), row.getText())
            .forEach(difference -> out.accept("    " + VisibleText.of(difference) + "\n"));
        if (row.getHidden() || before.getHidden()) {
          out.accept("    hidden values may differ (--show-secrets)\n");
        }
      }
    }
  }
}
