/** Copies whole stores: from a running etcd cluster, from kine's table, and between databases. */
@NullMarked
package dev.rowan.features.backup.transfer;

import org.jspecify.annotations.NullMarked;
