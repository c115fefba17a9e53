package dev.rowan.store.index;

import com.google.protobuf.ByteString;
import com.google.protobuf.UnsafeByteOperations;
import dev.rowan.base.etcd.KeyRange;
import dev.rowan.dialects.History;
import dev.rowan.store.model.ResourceName;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;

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

  /** Returns the prefix of a key's cluster, or the default one if it belongs to none. */
  public static ByteString orDefault(ByteString key, KeyIndexView view) {
    ByteString root = key.substring(0, length(key, view));
    return History.Gap.isNameable(root) ? root : ResourceName.REGISTRY;
  }

  /** Returns whether a cluster's prefix lies below a directory. Visits its subdirectories. */
  public static boolean isBelow(ByteString directory, KeyIndexView view) {
    byte[] to = KeyRange.withPrefix(directory).to();
    for (byte[] from = directory.toByteArray(); from != null; ) {
      List<ByteString> first = new ArrayList<>(1);
      view.forEach(from, to, entry -> !first.add(UnsafeByteOperations.unsafeWrap(entry.key())));
      if (first.isEmpty()) {
        return false;
      }
      ByteString key = first.getFirst();
      if (length(key, view) > directory.size()) {
        return true;
      }
      int end = ResourceName.afterSlash(key, 1);
      for (int depth = 1; depth < DEPTH_MAX && end > 0; depth++) {
        end = ResourceName.afterSlash(key, end);
      }
      from =
          (end > 0
                  ? KeyRange.withPrefix(key.substring(0, end))
                  : KeyRange.of(key, ByteString.EMPTY))
              .to();
    }
    return false;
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
