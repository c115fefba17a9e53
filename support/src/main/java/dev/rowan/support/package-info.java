/** Small utilities shared by several modules. They are independent of etcd, SQL and Raft. */
@NullMarked
package dev.rowan.support;

import org.jspecify.annotations.NullMarked;
