package dev.rowan.base.kubernetes;

import com.google.gson.JsonArray;
import com.google.gson.JsonObject;
import com.google.gson.JsonPrimitive;
import java.time.Duration;

/**
 * The limits for decoding or printing one value. Readers create their nodes through this class,
 * which counts each one. Every method throws a {@link LimitException} beyond a limit. Not
 * thread-safe.
 */
final class Budget {
  /** Bytes of a value that is decoded. kube-apiserver accepts requests of 3 MiB. */
  static final int VALUE_BYTES_MAX = 8 << 20;

  /**
   * Levels of a tree. Real schemas have about 40. This many levels take half of a thread's stack of
   * 512 KiB.
   */
  static final int DEPTH_MAX = 320;

  /** Bytes of heap for a tree: some 200,000 fields, or a list of 800,000 numbers. */
  static final int TREE_BYTES_MAX = 32 << 20;

  /** Bytes of an object's YAML. Indentation can make it hundreds of times the value's size. */
  static final int TEXT_BYTES_MAX = 8 << 20;

  /** The other limits end the work far sooner, unless a parser has a slow case. */
  static final Duration TIME_MAX = Duration.ofSeconds(10);

  /** JSON within protobuf shares the stack with it. Both depth limits divide this number. */
  private static final int STACK_PARTS = 1600;

  // Bytes of heap that Gson's nodes take, with the reference to them.
  private static final int OBJECT_BYTES = 112;
  private static final int ARRAY_BYTES = 104;
  private static final int FIELD_BYTES = 40;
  private static final int STRING_BYTES = 48;
  private static final int SCALAR_BYTES = 24;
  private static final int NUMBER_BYTES = 40;

  private static final JsonPrimitive EMPTY = new JsonPrimitive("");

  private final long endNanos = System.nanoTime() + TIME_MAX.toNanos();
  private int stack;
  private long treeBytes;
  private long textBytes;

  static void requireDecodable(int valueBytes) {
    if (valueBytes > VALUE_BYTES_MAX) {
      throw new LimitException("it has more than " + (VALUE_BYTES_MAX >> 20) + " MiB");
    }
  }

  static LimitException tooDeep(int levels) {
    return new LimitException("it has more than " + levels + " levels");
  }

  /** Begins a level. */
  void enter() {
    enter(DEPTH_MAX);
  }

  /** Begins a level of a format that has a lower limit, because its levels take more stack. */
  void enter(int depthMax) {
    stack += STACK_PARTS / depthMax;
    if (stack > STACK_PARTS) {
      throw tooDeep(depthMax);
    }
  }

  void leave() {
    leave(DEPTH_MAX);
  }

  void leave(int depthMax) {
    stack -= STACK_PARTS / depthMax;
  }

  JsonObject object() {
    take(OBJECT_BYTES);
    return new JsonObject();
  }

  JsonArray array() {
    take(ARRAY_BYTES);
    return new JsonArray();
  }

  /** Counts fields whose names are constants. */
  void fields(int count) {
    take((long) FIELD_BYTES * count);
  }

  /** Counts a field, and returns its name. */
  String field(String name) {
    take(FIELD_BYTES + STRING_BYTES + name.length());
    return name;
  }

  JsonPrimitive text(String text) {
    take(SCALAR_BYTES + (text.isEmpty() ? 0 : STRING_BYTES + text.length()));
    return text.isEmpty() ? EMPTY : new JsonPrimitive(text);
  }

  JsonPrimitive bool(boolean value) {
    take(SCALAR_BYTES);
    return new JsonPrimitive(value);
  }

  JsonPrimitive number(Number value) {
    take(NUMBER_BYTES);
    return new JsonPrimitive(value);
  }

  /** Creates a JSON number. It keeps its digits: the exponent is not expanded. */
  JsonPrimitive number(String json) {
    if (GoText.isShortInteger(json)) {
      return number(Long.valueOf(json));
    }
    take(STRING_BYTES + json.length());
    return number(new JsonPrimitive(json).getAsNumber());
  }

  /** Counts a null, which takes only its place in a list. */
  void place() {
    take(Long.BYTES);
  }

  private void take(long bytes) {
    treeBytes += bytes;
    if (treeBytes > TREE_BYTES_MAX) {
      throw new LimitException(
          "its fields take more than " + (TREE_BYTES_MAX >> 20) + " MiB of memory");
    }
    checkTime();
  }

  /** Counts printed bytes. */
  void printed(long bytes) {
    textBytes += bytes;
    if (textBytes > TEXT_BYTES_MAX) {
      throw new LimitException("its YAML has more than " + (TEXT_BYTES_MAX >> 20) + " MiB");
    }
    checkTime();
  }

  private void checkTime() {
    if (System.nanoTime() - endNanos > 0) {
      throw new LimitException("it takes more than " + TIME_MAX.toSeconds() + " s");
    }
  }
}
