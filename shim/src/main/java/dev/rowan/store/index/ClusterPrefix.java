package dev.rowan.store.index;

import com.google.protobuf.ByteString;
import dev.rowan.base.etcd.KeyRange;
import dev.rowan.store.model.ResourceName;
import java.util.Arrays;

/** Recognizes the keys of Kubernetes clusters, whatever their {@code --etcd-prefix}. */
public final class ClusterPrefix {

  /** A key that every Kubernetes cluster has under its prefix. */
  private static final ByteString MARKER = ByteString.copyFromUtf8("namespaces/kube-system");

  /** The maximum depth of a prefix that can be detected, in path elements. */
  private static final int DEPTH_MAX = 3;

  private ClusterPrefix() {}

  /** Returns the length of a key's cluster prefix, or 0 if the key doesn't belong to a cluster. */
  public static int length(ByteString key, KeyIndexView view) {
    int end = ResourceName.afterSlash(key, 1);
    for (int depth = 0; depth < DEPTH_MAX && end > 0; depth++) {
      if (view.get(key.substring(0, end).concat(MARKER).toByteArray()) != null) {
        return end;
      }
      end = ResourceName.afterSlash(key, end);
    }
    return key.startsWith(ResourceName.REGISTRY) ? ResourceName.REGISTRY.size() : 0;
  }

  /** Returns whether a range lies within one Kubernetes resource. */
  public static boolean isInResource(ByteString key, ByteString rangeEnd, KeyIndexView view) {
    int root = length(key, view);
    int resource = root == 0 ? 0 : ResourceName.lengthBelow(key, root);
    byte[] end = KeyRange.of(key, rangeEnd).to();
    return resource > root
        && end != null
        && Arrays.compareUnsigned(end, KeyRange.withPrefix(key.substring(0, resource)).to()) <= 0;
  }
}
