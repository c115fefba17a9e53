package dev.rowan.base.kubernetes;

import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.util.Collections;
import java.util.HashMap;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.atomic.AtomicReferenceArray;
import org.jspecify.annotations.Nullable;

/**
 * The protobuf message types of the Kubernetes API, loaded from types.txt. {@code
 * integration-tests/go/cmd/kubetypes} generates that file and documents its format. The file is
 * read on first use, and each message type is parsed when it is first needed. Safe for concurrent
 * use.
 */
public final class MessageTypes {
  private static final int OBJECT_META = 0;

  /** Maps "apiVersion kind" to the number of its message type. */
  private final Map<String, Integer> kinds = new HashMap<>();

  private final String[] lines;
  private final AtomicReferenceArray<@Nullable MessageType> parsed;

  private MessageTypes(String table) {
    int end = table.indexOf("\n\n");
    for (String version : table.substring(0, end).split("\n", -1)) {
      if (!version.startsWith("#")) {
        String[] words = version.split(" ", -1);
        for (int i = 1; i < words.length; i++) {
          String[] kind = words[i].split("=", -1);
          kinds.put(words[0] + " " + kind[0], Integer.valueOf(kind[1]));
        }
      }
    }
    lines = table.substring(end + 2).split("\n", -1);
    parsed = new AtomicReferenceArray<>(lines.length);
  }

  private static final class Loaded {
    static final MessageTypes TYPES = load();
  }

  private static MessageTypes load() {
    try (InputStream table = MessageTypes.class.getResourceAsStream("types.txt")) {
      if (table == null) {
        throw new IllegalStateException("types.txt is missing");
      }
      return new MessageTypes(new String(table.readAllBytes(), StandardCharsets.UTF_8));
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  /** Returns the message type of a kind, or null if the kind is unknown. */
  static @Nullable MessageType of(String apiVersion, String kind) {
    Integer number = Loaded.TYPES.kinds.get(apiVersion + " " + kind);
    return number == null ? null : message(number);
  }

  /** Returns all known kinds, each in the form "apiVersion kind". */
  public static Set<String> kinds() {
    return Collections.unmodifiableSet(Loaded.TYPES.kinds.keySet());
  }

  /** Returns the message type of ObjectMeta, the metadata that every object has. */
  static MessageType objectMeta() {
    return message(OBJECT_META);
  }

  static MessageType message(int number) {
    MessageTypes types = Loaded.TYPES;
    MessageType message = types.parsed.get(number);
    if (message == null) {
      message = MessageType.parse(types.lines[number]);
      types.parsed.set(number, message);
    }
    return message;
  }
}
