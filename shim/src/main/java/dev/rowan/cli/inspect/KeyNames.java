package dev.rowan.cli.inspect;

import com.google.protobuf.ByteString;
import dev.rowan.base.etcd.KeyRange;
import dev.rowan.base.kubernetes.ResourcePaths;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Resolves a key from the command line to ranges of the store. A Kubernetes object may have the
 * name that kubectl takes.
 *
 * <pre>
 * /registry/deployments/shop/web   that key
 * deployments/shop/web             that key, or /registry/deployments/shop/web
 * deploy/web -n shop               /registry/deployments/shop/web
 * deploy -n shop                   all keys below /registry/deployments/shop/
 * nodes/one                        /registry/minions/one
 * widgets.example.com/shop/a       /registry/example.com/widgets/shop/a
 * </pre>
 *
 * @param text empty for all objects
 * @param namespace shows only the objects of this Kubernetes namespace; empty for all
 * @param etcdPrefix kube-apiserver's --etcd-prefix. It gets a slash at both ends
 */
public record KeyNames(String text, String namespace, String etcdPrefix) {
  public static final String REGISTRY = "/registry/";

  public KeyNames {
    etcdPrefix = ("/" + etcdPrefix + "/").replaceAll("/+", "/");
  }

  /**
   * Keys to look for.
   *
   * @param rangeEnd as in etcd's requests; empty for a single key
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

  /** Whether the text may name a resource of Kubernetes. */
  boolean isRelative() {
    return !text.isEmpty() && !text.startsWith("/");
  }

  /** The text up to its first slash. */
  String resource() {
    return text.split("/", 2)[0];
  }

  /** The path of the resource if it is built in; null otherwise. */
  @Nullable String builtInPath() {
    return isRelative() ? ResourcePaths.of(ResourcePaths.Name.of(resource())) : null;
  }

  Keys namespaceKey() {
    return Keys.of(etcdPrefix + "namespaces/" + namespace, false);
  }

  /**
   * The ranges that the text may mean without a look at the store, the likeliest first.
   *
   * @param prefix whether the text is a prefix even without a slash at its end
   */
  List<Keys> meanings(boolean prefix) {
    if (!isRelative()) {
      return List.of(Keys.of(text.isEmpty() ? etcdPrefix : text, prefix));
    }
    List<Keys> meant = new ArrayList<>(List.of(Keys.of(text, prefix)));
    String path = builtInPath();
    ResourcePaths.Name name = ResourcePaths.Name.of(resource());
    if (path != null || !name.group().isEmpty()) {
      meant.addAll(below(path != null ? path : name.group() + "/" + name.word(), prefix));
    } else {
      meant.add(Keys.of(etcdPrefix + text, prefix));
    }
    return meant;
  }

  /** The ranges that the text may mean if its resource has this path. */
  List<Keys> below(String path, boolean prefix) {
    String folder = etcdPrefix + path + "/";
    String rest = text.contains("/") ? text.split("/", 2)[1] : "";
    if (rest.isEmpty()) {
      return namespace.isEmpty() || path.equals("namespaces")
          ? List.of(Keys.of(folder, true))
          : List.of(Keys.of(folder + namespace + "/", true));
    }
    Keys whole = Keys.of(folder + rest, prefix);
    if (rest.contains("/")) {
      return List.of(whole);
    }
    return namespace.isEmpty()
        ? List.of(whole, Keys.of(folder + "default/" + rest, false))
        : List.of(Keys.of(folder + namespace + "/" + rest, false), whole);
  }
}
