/** Tests of quorum members. Some of the tests compare their behavior with that of etcd members. */
@NullMarked
package dev.rowan.it.quorum;

import org.jspecify.annotations.NullMarked;
