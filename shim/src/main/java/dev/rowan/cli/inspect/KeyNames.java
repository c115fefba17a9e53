package dev.rowan.cli.inspect;

import com.google.protobuf.ByteString;
import dev.rowan.base.etcd.KeyRange;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;

/**
 * Resolves a key from the command line to ranges of the store. A Kubernetes resource may omit
 * {@code /registry/}, and may use kubectl's name.
 *
 * <pre>
 * /registry/deployments/default/web   that key
 * deployments/default/web             that key, or /registry/deployments/default/web
 * deployments/default/                all keys with that prefix, or with /registry/ before it
 * nodes/one                           /registry/minions/one
 * widgets.example.com/default/a       /registry/example.com/widgets/default/a
 * </pre>
 */
final class KeyNames {
  private static final String REGISTRY = "/registry/";

  /** The paths of resources that kube-apiserver stores under another name. */
  private static final Map<String, String> PLACES =
      Map.of(
          "nodes", "minions",
          "services", "services/specs",
          "endpoints", "services/endpoints",
          "ingresses", "ingress",
          "replicationcontrollers", "controllers",
          "customresourcedefinitions", "apiextensions.k8s.io/customresourcedefinitions",
          "apiservices", "apiregistration.k8s.io/apiservices");

  private KeyNames() {}

  /**
   * Keys to look for.
   *
   * @param rangeEnd as in etcd's requests; empty for a single key
   */
  record Keys(String name, ByteString key, ByteString rangeEnd) {
    boolean single() {
      return rangeEnd.isEmpty();
    }
  }

  /**
   * The ranges that a text may mean, the likeliest first.
   *
   * @param prefix whether the text is a prefix even without a slash at its end
   */
  static List<Keys> of(String text, boolean prefix) {
    if (text.isEmpty()) {
      return List.of(keys(REGISTRY, true));
    }
    List<Keys> meant = new ArrayList<>();
    meant.add(keys(text, prefix));
    if (!text.startsWith("/")) {
      meant.add(keys(REGISTRY + placed(text), prefix));
    }
    return meant;
  }

  private static Keys keys(String name, boolean prefix) {
    ByteString key = ByteString.copyFromUtf8(name);
    return prefix || name.endsWith("/")
        ? new Keys(name, key, KeyRange.endOf(key))
        : new Keys(name, key, ByteString.EMPTY);
  }

  private static String placed(String text) {
    int slash = text.indexOf('/');
    String resource = slash < 0 ? text : text.substring(0, slash);
    String rest = slash < 0 ? "" : text.substring(slash);
    int dot = resource.indexOf('.');
    String place = PLACES.get(resource);
    if (place != null) {
      return place + rest;
    }
    return dot < 0 ? text : resource.substring(dot + 1) + "/" + resource.substring(0, dot) + rest;
  }
}
