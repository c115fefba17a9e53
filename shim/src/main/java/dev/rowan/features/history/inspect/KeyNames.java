package dev.rowan.features.history.inspect;

import com.google.protobuf.ByteString;
import dev.rowan.base.etcd.KeyRange;
import dev.rowan.features.history.kubernetes.ResourcePaths;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Resolves a key from the command line to key ranges in the store. A Kubernetes object can also be
 * named as in kubectl.
 *
 * <pre>
 * /registry/deployments/shop/web   that key
 * deployments/shop/web             that key, or /registry/deployments/shop/web
 * deploy/web -n shop               /registry/deployments/shop/web
 * deploy -n shop                   all keys under /registry/deployments/shop/
 * nodes/one                        /registry/minions/one
 * widgets.example.com/shop/a       /registry/example.com/widgets/shop/a
 * </pre>
 *
 * @param text the name as entered by the user; empty for all objects
 * @param namespace restricts the results to this Kubernetes namespace; empty for all namespaces
 * @param etcdPrefix kube-apiserver's --etcd-prefix, which is normalized to start and end with a
 *     slash
 */
public record KeyNames(String text, String namespace, String etcdPrefix) {
  public static final String REGISTRY = "/registry/";

  public KeyNames {
    etcdPrefix = ("/" + etcdPrefix + "/").replaceAll("/+", "/");
  }

  /**
   * A key or a range of keys to search.
   *
   * @param rangeEnd the end of the range, as in etcd's requests; empty for a single key
   */
  record Keys(String name, ByteString key, ByteString rangeEnd) {
    static Keys of(String name, boolean prefix) {
      ByteString key = ByteString.copyFromUtf8(name);
      return new Keys(
          name, key, prefix || name.endsWith("/") ? KeyRange.endOf(key) : ByteString.EMPTY);
    }

    boolean single() {
      return rangeEnd.isEmpty();
    }
  }

  /** Returns whether the name is relative, and could therefore refer to a Kubernetes resource. */
  boolean isRelative() {
    return !text.isEmpty() && !text.startsWith("/");
  }

  /** Returns the part of the name before its first slash. */
  String resource() {
    return text.split("/", 2)[0];
  }

  /** Returns the storage path of the resource if it is built in, and null otherwise. */
  @Nullable String builtInPath() {
    return isRelative() ? ResourcePaths.of(ResourcePaths.Name.of(resource())) : null;
  }

  Keys namespaceKey() {
    return Keys.of(etcdPrefix + "namespaces/" + namespace, false);
  }

  /**
   * Returns the key ranges that the name may refer to, most likely first. Doesn't read the store.
   *
   * @param prefix whether to treat the name as a prefix even if it doesn't end with a slash
   */
  List<Keys> candidateRanges(boolean prefix) {
    if (!isRelative()) {
      return List.of(Keys.of(text.isEmpty() ? etcdPrefix : text, prefix));
    }
    List<Keys> candidates = new ArrayList<>(List.of(Keys.of(text, prefix)));
    String path = builtInPath();
    ResourcePaths.Name name = ResourcePaths.Name.of(resource());
    if (path != null || !name.group().isEmpty()) {
      candidates.addAll(
          candidateRangesUnder(path != null ? path : name.group() + "/" + name.word(), prefix));
    } else {
      candidates.add(Keys.of(etcdPrefix + text, prefix));
    }
    return candidates;
  }

  /**
   * Returns the candidate ranges for the name, assuming that its resource is stored under the given
   * path.
   */
  List<Keys> candidateRangesUnder(String path, boolean prefix) {
    String directory = etcdPrefix + path + "/";
    String rest = text.contains("/") ? text.split("/", 2)[1] : "";
    if (rest.isEmpty()) {
      return namespace.isEmpty() || path.equals("namespaces")
          ? List.of(Keys.of(directory, true))
          : List.of(Keys.of(directory + namespace + "/", true));
    }
    Keys whole = Keys.of(directory + rest, prefix);
    if (rest.contains("/")) {
      return List.of(whole);
    }
    return namespace.isEmpty()
        ? List.of(whole, Keys.of(directory + "default/" + rest, false))
        : List.of(Keys.of(directory + namespace + "/" + rest, false), whole);
  }
}
