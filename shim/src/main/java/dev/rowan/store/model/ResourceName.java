package dev.rowan.store.model;

import com.google.protobuf.ByteString;
import java.util.Set;

/**
 * Derives a key's resource from the key's path.
 *
 * <pre>
 * key                                          resource                          part
 * /registry/pods/default/web-1                 /registry/pods/                   default/
 * /registry/example.com/widgets/default/a      /registry/example.com/widgets/    default/
 * /registry/services/specs/default/web         /registry/services/specs/         default/
 * /registry/namespaces/default                 /registry/namespaces/
 * /apisix/routes/1                             /apisix/                          routes/
 * service/db/leader                            service/                          db/
 * greeting                                     (empty)
 * </pre>
 */
public final class ResourceName {
  public static final ByteString REGISTRY = ByteString.copyFromUtf8("/registry/");
  private static final ByteString SERVICES = ByteString.copyFromUtf8("services/");

  /**
   * The number of resource prefixes that {@link #countingPrefix} allows beyond its limit. Once that
   * limit is reached, keys in new namespaces are counted under their resource instead.
   */
  static final int EXTRA_RESOURCES_MAX = 1_000;

  private ResourceName() {}

  /**
   * Returns the length of a key's resource prefix, including the trailing slash, or 0 if the key is
   * not a path.
   */
  public static int length(ByteString key) {
    return key.startsWith(REGISTRY) ? lengthBelow(key, REGISTRY.size()) : afterSlash(key, 1);
  }

  /**
   * Returns the resource of a prefix under /registry/, without any namespace. For other prefixes,
   * returns an empty string.
   */
  public static String ofKubernetes(String prefix) {
    ByteString key = ByteString.copyFromUtf8(prefix);
    return key.startsWith(REGISTRY) ? key.substring(0, length(key)).toStringUtf8() : "";
  }

  /**
   * Returns the length of a Kubernetes key's resource prefix.
   *
   * @param root the length of kube-apiserver's {@code --etcd-prefix}, including the trailing slash
   */
  public static int lengthBelow(ByteString key, int root) {
    int end = afterSlash(key, root);
    boolean group =
        end > 0 && (hasDot(key, root, end) || key.substring(root, end).equals(SERVICES));
    int within = group ? afterSlash(key, end) : 0;
    return within > 0 ? within : end > 0 ? end : root;
  }

  /**
   * Returns the length of a key's prefix through the path segment after the resource, such as the
   * namespace. If there is no such segment, returns the length of the resource prefix.
   */
  public static int partLength(ByteString key, int resource) {
    return resource == 0 ? 0 : Math.max(resource, afterSlash(key, resource));
  }

  /**
   * Returns the prefix under which a key is counted. The key's namespace (or equivalent path
   * segment) is preferred. If there are too many prefixes, its resource is used instead, and as a
   * last resort the empty prefix.
   *
   * @param known the prefixes that are already being counted
   * @param max the maximum number of prefixes, which resource prefixes may exceed by {@link
   *     #EXTRA_RESOURCES_MAX}
   */
  public static ByteString countingPrefix(ByteString key, Set<ByteString> known, int max) {
    int resource = length(key);
    ByteString part = key.substring(0, partLength(key, resource));
    if (known.size() < max || known.contains(part)) {
      return part;
    }
    ByteString whole = key.substring(0, resource);
    return known.size() < max + EXTRA_RESOURCES_MAX || known.contains(whole)
        ? whole
        : ByteString.EMPTY;
  }

  /**
   * Returns the index just past the first slash at or after {@code from}, or 0 if there is no such
   * slash.
   */
  public static int afterSlash(ByteString key, int from) {
    for (int i = from; i < key.size(); i++) {
      if (key.byteAt(i) == '/') {
        return i + 1;
      }
    }
    return 0;
  }

  private static boolean hasDot(ByteString key, int from, int to) {
    for (int i = from; i < to; i++) {
      if (key.byteAt(i) == '.') {
        return true;
      }
    }
    return false;
  }
}
