/** Tests of quorum members, some of them in comparison with etcd's. */
@NullMarked
package dev.rowan.it.quorum;

import org.jspecify.annotations.NullMarked;
