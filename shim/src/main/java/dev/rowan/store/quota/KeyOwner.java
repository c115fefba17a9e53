package dev.rowan.store.quota;

import com.google.protobuf.ByteString;
import dev.rowan.base.etcd.KeyRange;
import dev.rowan.proto.rowanpb.QuotaOwner;
import dev.rowan.store.index.ClusterPrefix;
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

  /**
   * Returns the owners of a key, from broadest to narrowest. A key that is not in any resource
   * belongs to {@link #STORE}.
   */
  static List<KeyOwner> of(ByteString key, KeyIndexView view) {
    int root = ClusterPrefix.length(key, view);
    int resource = resourceLength(key, root);
    int namespace = ResourceName.partLength(key, resource);
    var widest = new KeyOwner(key.substring(0, resource), false);
    var single = new KeyOwner(key, true);
    if (namespace > resource) {
      return List.of(widest, new KeyOwner(key.substring(0, namespace), false), single);
    }
    // For a key such as /registry/health, the parent prefix also covers other resources, so it
    // can't be the key's owner.
    boolean containsOthers = resourceLength(widest.prefix.concat(DIRECTORY), root) > resource;
    return List.of(containsOthers ? STORE : widest, single);
  }

  private static int resourceLength(ByteString key, int root) {
    return root == 0 ? ResourceName.length(key) : ResourceName.lengthBelow(key, root);
  }

  KeyIndexView.Bytes bytes(KeyIndexView view) {
    KeyRange range =
        singleKey ? KeyRange.of(prefix, ByteString.EMPTY) : KeyRange.withPrefix(prefix);
    return view.bytes(range.from(), range.to());
  }

  /**
   * Returns the owner that is charged for a write to this resource. A flood may use a new resource
   * for every key, so a write to an empty resource is charged to the whole store.
   */
  KeyOwner orStoreIfEmpty(KeyIndexView view) {
    return bytes(view).kept() == 0 ? STORE : this;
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
