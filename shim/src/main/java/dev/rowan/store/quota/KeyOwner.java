package dev.rowan.store.quota;

import com.google.protobuf.ByteString;
import dev.rowan.base.etcd.KeyRange;
import dev.rowan.proto.rowanpb.QuotaOwner;
import dev.rowan.store.index.KeyIndexView;
import dev.rowan.store.model.ResourceName;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The keys to which bytes are charged: a resource, one of its namespaces, or a single key.
 *
 * @param prefix empty for the whole store
 */
record KeyOwner(ByteString prefix, boolean singleKey) {
  static final KeyOwner STORE = new KeyOwner(ByteString.EMPTY, false);

  private static final ByteString DIRECTORY = ByteString.copyFromUtf8("a/");

  /** Bytes of a prefix in a message. gRPC limits the size of a status. */
  private static final int SHOWN_BYTES_MAX = 300;

  /** The owners of a key, the widest first. A key without a resource belongs to {@link #STORE}. */
  static List<KeyOwner> of(ByteString key) {
    int resource = ResourceName.length(key);
    int namespace = ResourceName.partLength(key, resource);
    var widest = new KeyOwner(key.substring(0, resource), false);
    var single = new KeyOwner(key, true);
    if (namespace > resource) {
      return List.of(widest, new KeyOwner(key.substring(0, namespace), false), single);
    }
    // A key such as /registry/health has a prefix that contains other resources.
    boolean containsOthers = ResourceName.length(widest.prefix.concat(DIRECTORY)) > resource;
    return List.of(containsOthers ? STORE : widest, single);
  }

  /** The next wider owner; null for a resource and for the store. */
  @Nullable KeyOwner parent() {
    List<KeyOwner> owners = of(prefix);
    int at = owners.indexOf(this);
    return at <= 0 ? null : owners.get(at - 1);
  }

  KeyIndexView.Bytes bytes(KeyIndexView view) {
    KeyRange range =
        singleKey ? KeyRange.of(prefix, ByteString.EMPTY) : KeyRange.withPrefix(prefix);
    return view.bytes(range.from(), range.to());
  }

  QuotaOwner.Builder message(long bytes) {
    return QuotaOwner.newBuilder().setPrefix(prefix).setSingleKey(singleKey).setBytes(bytes);
  }

  /** The name in errors and log lines. */
  String text() {
    if (equals(STORE)) {
      return "keys outside of the larger resources";
    }
    ByteString shown = prefix.substring(0, Math.min(prefix.size(), SHOWN_BYTES_MAX));
    return shown.toStringUtf8().replaceAll("\\p{Cc}", "?");
  }
}
