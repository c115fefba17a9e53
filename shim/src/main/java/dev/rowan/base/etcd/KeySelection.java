package dev.rowan.base.etcd;

import com.google.protobuf.ByteString;
import dev.rowan.proto.rowanpb.KeyFilter;
import java.nio.charset.StandardCharsets;
import java.util.Locale;
import org.jspecify.annotations.Nullable;

/** Filters the keys of a range by substring or by Kubernetes namespace. Immutable. */
public final class KeySelection {
  /** The path segment that precedes the name in the key of a Namespace object. */
  private static final byte[] NAMESPACES = ByteString.copyFromUtf8("/namespaces/").toByteArray();

  /**
   * The minimum number of slashes in the key of a namespaced object, such as
   * /registry/pods/default/name.
   */
  private static final int SLASHES_MIN = 4;

  /** The bit that distinguishes a lower-case ASCII letter from its upper-case form. */
  private static final int CASE_BIT = 'a' - 'A';

  private final byte[] containing;
  private final byte[] namespace;

  private final boolean ignoreCase;
  private final byte[][] excludedPrefixes;

  /** The search string in lower case, if its case is ignored and it is text beyond ASCII. */
  private final @Nullable String text;

  /** Creates a selection from a filter. An empty field of the filter excludes no keys. */
  public KeySelection(KeyFilter filter) {
    this.containing = filter.getContaining().toByteArray();
    this.namespace = filter.getNamespaceBytes().toByteArray();
    this.ignoreCase = filter.getIgnoreCase();
    for (int i = 0; ignoreCase && i < containing.length; i++) {
      containing[i] = lower(containing[i]);
    }
    String decoded = filter.getContaining().toStringUtf8();
    boolean beyondAscii =
        filter.getContaining().isValidUtf8() && decoded.length() < containing.length;
    this.text = ignoreCase && beyondAscii ? decoded.toLowerCase(Locale.ROOT) : null;
    this.excludedPrefixes =
        filter.getWithoutPrefixesList().stream()
            .map(ByteString::toByteArray)
            .toArray(byte[][]::new);
  }

  /** Returns a substring that every matching key contains, so that a database can search for it. */
  public ByteString requiredSubstring() {
    if (!ignoreCase && containing.length >= namespace.length) {
      return ByteString.copyFrom(containing);
    }
    return namespace.length == 0
        ? ByteString.EMPTY
        : ByteString.copyFromUtf8("/").concat(ByteString.copyFrom(namespace));
  }

  /** Returns whether the key matches the filter. */
  public boolean matches(byte[] key) {
    return (namespace.length == 0 || isInNamespace(key)) && contains(key) && !isExcluded(key);
  }

  private boolean isExcluded(byte[] key) {
    for (byte[] prefix : excludedPrefixes) {
      if (key.length >= prefix.length && isAt(key, 0, prefix)) {
        return true;
      }
    }
    return false;
  }

  /**
   * Returns whether the key contains the search string. A search may scan a million keys, so most
   * offsets are ruled out by comparing a single byte.
   */
  private boolean contains(byte[] key) {
    if (containing.length == 0) {
      return true;
    }
    if (text != null) {
      return new String(key, StandardCharsets.UTF_8).toLowerCase(Locale.ROOT).contains(text);
    }
    int first = containing[0] | CASE_BIT;
    int last = key.length - containing.length;
    for (int at = 0; at <= last; at++) {
      if ((key[at] | CASE_BIT) == first
          && (ignoreCase ? isAtIgnoringCase(key, at) : isAt(key, at, containing))) {
        return true;
      }
    }
    return false;
  }

  private boolean isAtIgnoringCase(byte[] key, int at) {
    for (int i = containing.length - 1; i >= 0; i--) {
      if (lower(key[at + i]) != containing[i]) {
        return false;
      }
    }
    return true;
  }

  private static byte lower(byte letter) {
    return letter >= 'A' && letter <= 'Z' ? (byte) (letter | CASE_BIT) : letter;
  }

  /**
   * Returns whether the key belongs to the namespace. The namespace is the segment before the last
   * slash, as in /registry/services/specs/default/web.
   */
  private boolean isInNamespace(byte[] key) {
    int name = lastSlash(key, key.length);
    int start = name - namespace.length;
    if (start > 0 && key[start - 1] == '/' && isAt(key, start, namespace)) {
      return slashes(key) >= SLASHES_MIN && !isGroupBefore(key, start - 1);
    }
    int itself = name + 1 - NAMESPACES.length;
    return itself >= 0
        && isAt(key, itself, NAMESPACES)
        && key.length - name - 1 == namespace.length
        && isAt(key, name + 1, namespace);
  }

  /**
   * Returns whether the segment before the given slash is an API group, as in
   * /registry/example.com/tenants/acme. In that case the next segment is a resource, not a
   * namespace. A group is recognized by its dot, because resource names contain none.
   */
  private static boolean isGroupBefore(byte[] key, int slash) {
    for (int at = lastSlash(key, slash) + 1; at < slash; at++) {
      if (key[at] == '.') {
        return true;
      }
    }
    return false;
  }

  /**
   * Returns whether {@code part} occurs in the key at the given offset. The comparison runs
   * backwards because namespaces often share a prefix, and a search may scan a million keys.
   */
  private static boolean isAt(byte[] key, int at, byte[] part) {
    for (int i = part.length - 1; i >= 0; i--) {
      if (key[at + i] != part[i]) {
        return false;
      }
    }
    return true;
  }

  private static int lastSlash(byte[] key, int before) {
    int at = before - 1;
    while (at >= 0 && key[at] != '/') {
      at--;
    }
    return at;
  }

  private static int slashes(byte[] key) {
    int count = 0;
    for (byte each : key) {
      count += each == '/' ? 1 : 0;
    }
    return count;
  }
}
