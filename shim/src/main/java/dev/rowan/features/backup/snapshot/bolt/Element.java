package dev.rowan.features.backup.snapshot.bolt;

import com.google.protobuf.ByteString;

/**
 * An element of a page.
 *
 * @param key the key, which is unique within its bucket
 * @param value the value in a leaf; empty in a branch
 * @param child in a branch, the number of the child page that starts with {@code key}; 0 in a leaf
 * @param flags in a leaf, {@link Page#BUCKET} if the value is a bucket
 */
record Element(ByteString key, ByteString value, long child, int flags) {
  static Element leaf(ByteString key, ByteString value, int flags) {
    return new Element(key, value, 0, flags);
  }

  static Element branch(ByteString key, long child) {
    return new Element(key, ByteString.EMPTY, child, 0);
  }

  /** Returns the number of bytes that the element occupies in a page. */
  long bytes() {
    return (long) Page.ELEMENT_BYTES + key.size() + value.size();
  }
}
