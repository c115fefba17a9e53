package dev.rowan.features.history.kubernetes;

import com.google.gson.JsonArray;
import com.google.gson.JsonElement;
import com.google.gson.JsonObject;
import dev.rowan.base.kubernetes.DecodeBudget;
import dev.rowan.base.kubernetes.GoText;
import dev.rowan.base.kubernetes.LimitException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/**
 * Prints a tree as YAML in kubectl's style: keys are in kubectl's order, lists aren't indented, and
 * long strings are folded. Not thread-safe.
 *
 * <p>Unlike kubectl, this printer keeps the line breaks of a multi-line string that contains a tab,
 * a trailing space or an emoji, so that two versions can be compared line by line. kubectl prints
 * such a string escaped on a single line.
 */
final class YamlPrinter {
  /** The column after which a string is folded. */
  private static final int WIDTH = 80;

  private static final int INDENT = 2;

  /** The maximum length of an inline key, in bytes. A longer key is printed on its own line. */
  private static final int KEY_MAX = 128;

  /**
   * The number of buffered characters at which the output is moved to a separate chunk and counted
   * towards the size limit. This keeps the buffer from growing to the size of the whole output.
   */
  private static final int PART_CHARS = 32 << 10;

  private final DecodeBudget budget = new DecodeBudget();
  private final List<String> parts = new ArrayList<>();
  private final StringBuilder out = new StringBuilder();
  private int column;

  private YamlPrinter() {}

  /**
   * Prints the object as YAML.
   *
   * @throws LimitException if the output would be too long
   */
  static String print(JsonObject object) {
    YamlPrinter printer = new YamlPrinter();
    if (object.isEmpty()) {
      printer.write("{}");
    } else {
      printer.mapping(object, 0, true);
    }
    printer.endLine();
    printer.endPart();
    return String.join("", printer.parts);
  }

  /**
   * @param inLine whether the first key continues the current line
   */
  private void mapping(JsonObject object, int indent, boolean inLine) {
    boolean first = inLine;
    // kubectl's order isn't transitive for all keys, which can make List.sort throw. A TreeMap
    // tolerates that.
    Map<String, JsonElement> sorted = new TreeMap<>(KeyOrder.INSTANCE);
    sorted.putAll(object.asMap());
    for (Map.Entry<String, JsonElement> entry : sorted.entrySet()) {
      if (!first) {
        startLine(indent);
      }
      first = false;
      key(entry.getKey(), indent);
      if (entry.getKey().contains("\n") || ScalarStyle.bytes(entry.getKey()) > KEY_MAX) {
        startLine(indent);
        write(": ");
        afterIndicator(entry.getValue(), indent);
      } else {
        write(":");
        afterKey(entry.getValue(), indent);
      }
    }
  }

  private void key(String key, int indent) {
    if (key.contains("\n") || ScalarStyle.bytes(key) > KEY_MAX) {
      write("? ");
      text(key, indent + INDENT, true);
    } else {
      text(key, indent + INDENT, false);
    }
  }

  private void afterKey(JsonElement value, int indent) {
    if (value instanceof JsonObject object && !object.isEmpty()) {
      mapping(object, indent + INDENT, false);
    } else if (value instanceof JsonArray array && !array.isEmpty()) {
      sequence(array, indent, false);
    } else {
      write(" ");
      scalar(value, indent + INDENT);
    }
  }

  private void sequence(JsonArray array, int indent, boolean inLine) {
    boolean first = inLine;
    for (JsonElement value : array) {
      if (!first) {
        startLine(indent);
      }
      first = false;
      write("- ");
      afterIndicator(value, indent);
    }
  }

  private void afterIndicator(JsonElement value, int indent) {
    if (value instanceof JsonObject object && !object.isEmpty()) {
      mapping(object, indent + INDENT, true);
    } else if (value instanceof JsonArray array && !array.isEmpty()) {
      sequence(array, indent + INDENT, true);
    } else {
      scalar(value, indent + INDENT);
    }
  }

  private void scalar(JsonElement value, int indent) {
    if (value.isJsonNull()) {
      write("null");
    } else if (value instanceof JsonObject) {
      write("{}");
    } else if (value instanceof JsonArray) {
      write("[]");
    } else if (value.getAsJsonPrimitive().isString()) {
      text(value.getAsString(), indent, true);
    } else if (value.getAsJsonPrimitive().isNumber()) {
      write(GoText.number(value.getAsString()));
    } else {
      write(value.getAsString());
    }
  }

  private void text(String text, int indent, boolean mayFold) {
    switch (ScalarStyle.of(text)) {
      case PLAIN -> words(text, indent, mayFold);
      case SINGLE_QUOTED -> {
        write("'");
        words(text.replace("'", "''"), indent, mayFold);
        write("'");
      }
      case DOUBLE_QUOTED -> escaped(text, indent, mayFold);
      case LITERAL -> lines(text, indent);
    }
  }

  /** Writes a string, folding long lines at single spaces. */
  private void words(String text, int indent, boolean mayFold) {
    for (int i = 0; i < text.length(); i += Character.charCount(text.codePointAt(i))) {
      boolean single =
          text.charAt(i) == ' '
              && i > 0
              && text.charAt(i - 1) != ' '
              && i + 1 < text.length()
              && text.charAt(i + 1) != ' ';
      if (mayFold && single && column > WIDTH) {
        startLine(indent);
      } else {
        put(text.codePointAt(i));
      }
    }
  }

  private void escaped(String text, int indent, boolean mayFold) {
    write("\"");
    boolean afterSpace = false;
    for (int i = 0; i < text.length(); i += Character.charCount(text.codePointAt(i))) {
      int c = text.codePointAt(i);
      boolean inside = i > 0 && i + 1 < text.length();
      if (c == ' ' && mayFold && !afterSpace && column > WIDTH && inside) {
        startLine(indent);
        if (text.charAt(i + 1) == ' ') {
          write("\\");
        }
      } else if (c == '"' || c == '\\' || !ScalarStyle.isPrintable(c)) {
        write(ScalarStyle.escape(c));
      } else {
        put(c);
      }
      afterSpace = c == ' ';
    }
    write("\"");
  }

  private void lines(String text, int indent) {
    write("|");
    if (" \t\n".indexOf(text.charAt(0)) >= 0) {
      write(String.valueOf(INDENT));
    }
    if (!text.endsWith("\n")) {
      write("-");
    } else if (text.length() == 1 || text.endsWith("\n\n")) {
      write("+");
    }
    endLine();
    for (int start = 0; start < text.length(); ) {
      int end = text.indexOf('\n', start);
      String line = text.substring(start, end < 0 ? text.length() : end);
      if (!line.isEmpty()) {
        startLine(indent);
        write(line);
      }
      if (end < 0) {
        return;
      }
      out.append('\n');
      column = 0;
      start = end + 1;
    }
  }

  private void startLine(int indent) {
    endLine();
    write(" ".repeat(indent));
  }

  private void endLine() {
    if (column > 0) {
      out.append('\n');
      column = 0;
    }
  }

  private void put(int codePoint) {
    out.appendCodePoint(codePoint);
    column++;
    if (out.length() >= PART_CHARS) {
      endPart();
    }
  }

  private void write(String text) {
    out.append(text);
    column += text.codePointCount(0, text.length());
    if (out.length() >= PART_CHARS) {
      endPart();
    }
  }

  private void endPart() {
    String part = out.toString();
    budget.countPrinted(ScalarStyle.bytes(part));
    parts.add(part);
    out.setLength(0);
  }
}
