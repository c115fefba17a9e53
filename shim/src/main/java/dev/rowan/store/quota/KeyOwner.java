package dev.rowan.store.quota;

import com.google.protobuf.ByteString;
import dev.rowan.base.etcd.KeyRange;
import dev.rowan.proto.rowanpb.QuotaOwner;
import dev.rowan.store.index.KeyIndexView;
import dev.rowan.store.model.ResourceName;
import java.util.List;

/**
 * A set of keys to which storage usage is charged: a resource, a namespace within a resource, or a
 * single key.
 *
 * @param prefix the common prefix of the keys, which is empty for the whole store
 */
record KeyOwner(ByteString prefix, boolean singleKey) {
  static final KeyOwner STORE = new KeyOwner(ByteString.EMPTY, false);

  private static final ByteString DIRECTORY = ByteString.copyFromUtf8("a/");

  /**
   * The maximum number of prefix bytes shown in a message, because gRPC limits the size of a
   * status.
   */
  private static final int SHOWN_BYTES_MAX = 300;

  /** A key that every Kubernetes cluster has under its {@code --etcd-prefix}. */
  private static final ByteString CLUSTER_MARKER =
      ByteString.copyFromUtf8("namespaces/kube-system");

  /**
   * The maximum number of path elements that an {@code --etcd-prefix} can have and still be
   * recognised.
   */
  private static final int ROOT_DEPTH_MAX = 3;

  /**
   * Returns the owners of a key, from broadest to narrowest. A key that is not in any resource
   * belongs to {@link #STORE}.
   */
  static List<KeyOwner> of(ByteString key, KeyIndexView view) {
    int root = rootLength(key, view);
    int resource = resourceLength(key, root);
    int namespace = ResourceName.partLength(key, resource);
    var widest = new KeyOwner(key.substring(0, resource), false);
    var single = new KeyOwner(key, true);
    if (namespace > resource) {
      return List.of(widest, new KeyOwner(key.substring(0, namespace), false), single);
    }
    // The prefix of a key such as /registry/health also contains other resources, so it can't serve
    // as an owner.
    boolean containsOthers = resourceLength(widest.prefix.concat(DIRECTORY), root) > resource;
    return List.of(containsOthers ? STORE : widest, single);
  }

  /**
   * Returns the length of the prefix of the Kubernetes cluster that a key belongs to, or 0 if there
   * is no such cluster.
   */
  private static int rootLength(ByteString key, KeyIndexView view) {
    int end = ResourceName.afterSlash(key, 1);
    for (int depth = 0; depth < ROOT_DEPTH_MAX && end > 0; depth++) {
      if (view.get(key.substring(0, end).concat(CLUSTER_MARKER).toByteArray()) != null) {
        return end;
      }
      end = ResourceName.afterSlash(key, end);
    }
    return 0;
  }

  private static int resourceLength(ByteString key, int root) {
    return root == 0 ? ResourceName.length(key) : ResourceName.lengthBelow(key, root);
  }

  KeyIndexView.Bytes bytes(KeyIndexView view) {
    KeyRange range =
        singleKey ? KeyRange.of(prefix, ByteString.EMPTY) : KeyRange.withPrefix(prefix);
    return view.bytes(range.from(), range.to());
  }

  QuotaOwner.Builder message(long bytes) {
    return QuotaOwner.newBuilder().setPrefix(prefix).setSingleKey(singleKey).setBytes(bytes);
  }

  /** Returns the owner's name for use in errors and log lines. */
  String text() {
    if (equals(STORE)) {
      return "keys outside of the larger resources";
    }
    ByteString shown = prefix.substring(0, Math.min(prefix.size(), SHOWN_BYTES_MAX));
    return shown.toStringUtf8().replaceAll("\\p{Cc}", "?");
  }
}
