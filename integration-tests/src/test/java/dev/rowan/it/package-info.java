/** Server processes and etcd API clients for all integration tests. */
@NullMarked
package dev.rowan.it;

import org.jspecify.annotations.NullMarked;
