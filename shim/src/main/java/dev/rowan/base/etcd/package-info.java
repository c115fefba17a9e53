/** etcd's errors, versions, key ranges and response headers. */
@NullMarked
package dev.rowan.base.etcd;

import org.jspecify.annotations.NullMarked;
