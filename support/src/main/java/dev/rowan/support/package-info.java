/** Small classes that several modules use. They know nothing of etcd, SQL or Raft. */
@NullMarked
package dev.rowan.support;

import org.jspecify.annotations.NullMarked;
