package dev.rowan.base.kubernetes;

import com.google.gson.JsonArray;
import com.google.gson.JsonObject;
import com.google.gson.JsonPrimitive;
import java.time.Duration;

/**
 * Enforces the resource limits for decoding or printing one value. Parsers create their tree nodes
 * through this class, so that each node is accounted for. Every method throws a {@link
 * LimitException} when a limit is exceeded. Not thread-safe.
 */
public final class DecodeBudget {
  /**
   * The maximum size of a value to decode, in bytes. kube-apiserver accepts requests of up to 3
   * MiB.
   */
  public static final int VALUE_BYTES_MAX = 8 << 20;

  /**
   * The maximum nesting depth of a tree. Real schemas are about 40 levels deep. A tree of the
   * maximum depth uses half of a 512 KiB thread stack.
   */
  static final int DEPTH_MAX = 320;

  /**
   * The maximum heap size of a tree, in bytes. This is enough for about 200,000 fields, or a list
   * of 800,000 numbers.
   */
  static final int TREE_BYTES_MAX = 32 << 20;

  /**
   * The maximum size of an object's YAML, in bytes. Indentation can make the YAML hundreds of times
   * larger than the value.
   */
  static final int TEXT_BYTES_MAX = 8 << 20;

  /**
   * The time limit for one value. The other limits are reached much sooner, unless the input hits a
   * slow path in a parser.
   */
  static final Duration TIME_MAX = Duration.ofSeconds(10);

  /**
   * The stack budget, in abstract units. It is shared by protobuf and the JSON embedded in it,
   * which have different depth limits. One nesting level costs this number divided by the format's
   * limit, so it must be divisible by both limits.
   */
  private static final int STACK_UNITS = 1600;

  // These are the heap sizes of Gson's nodes in bytes, including the reference to the node.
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

  public static void requireDecodable(int valueBytes) {
    if (valueBytes > VALUE_BYTES_MAX) {
      throw new LimitException("it is larger than " + (VALUE_BYTES_MAX >> 20) + " MiB");
    }
  }

  static LimitException tooDeep(int levels) {
    return new LimitException("it is nested deeper than " + levels + " levels");
  }

  /** Enters a nesting level. */
  void enter() {
    enter(DEPTH_MAX);
  }

  /**
   * Enters a nesting level, using a lower depth limit. This is for formats that need more stack per
   * level.
   */
  void enter(int depthMax) {
    stack += STACK_UNITS / depthMax;
    if (stack > STACK_UNITS) {
      throw tooDeep(depthMax);
    }
  }

  void leave() {
    leave(DEPTH_MAX);
  }

  void leave(int depthMax) {
    stack -= STACK_UNITS / depthMax;
  }

  public JsonObject object() {
    charge(OBJECT_BYTES);
    return new JsonObject();
  }

  JsonArray array() {
    charge(ARRAY_BYTES);
    return new JsonArray();
  }

  /** Accounts for the memory of fields whose names are constants. */
  public void fields(int count) {
    charge((long) FIELD_BYTES * count);
  }

  /** Accounts for the memory of a field, and returns its name. */
  String field(String name) {
    charge(FIELD_BYTES + STRING_BYTES + name.length());
    return name;
  }

  public JsonPrimitive text(String text) {
    charge(SCALAR_BYTES + (text.isEmpty() ? 0 : STRING_BYTES + text.length()));
    return text.isEmpty() ? EMPTY : new JsonPrimitive(text);
  }

  JsonPrimitive bool(boolean value) {
    charge(SCALAR_BYTES);
    return new JsonPrimitive(value);
  }

  JsonPrimitive number(Number value) {
    charge(NUMBER_BYTES);
    return new JsonPrimitive(value);
  }

  /** Creates a JSON number. The number is kept as written, so its exponent is not expanded. */
  JsonPrimitive number(String json) {
    if (GoText.isShortInteger(json)) {
      return number(Long.valueOf(json));
    }
    charge(STRING_BYTES + json.length());
    return number(new JsonPrimitive(json).getAsNumber());
  }

  /** Accounts for the memory of a null list element, which needs only its slot in the list. */
  void nullElement() {
    charge(Long.BYTES);
  }

  private void charge(long bytes) {
    treeBytes += bytes;
    if (treeBytes > TREE_BYTES_MAX) {
      throw new LimitException(
          "its fields need more than " + (TREE_BYTES_MAX >> 20) + " MiB of memory");
    }
    checkTime();
  }

  /** Adds the given number of bytes to the size of the printed output. */
  public void countPrinted(long bytes) {
    textBytes += bytes;
    if (textBytes > TEXT_BYTES_MAX) {
      throw new LimitException("its YAML is larger than " + (TEXT_BYTES_MAX >> 20) + " MiB");
    }
    checkTime();
  }

  private void checkTime() {
    if (System.nanoTime() - endNanos > 0) {
      throw new LimitException("processing it takes more than " + TIME_MAX.toSeconds() + " s");
    }
  }
}
