/**
 * Runs concurrent clients against several instances while faults occur. Checks their responses and
 * all watch events against one total order of the writes. The checks use only etcd's API, so they
 * work for any server that implements it.
 */
@NullMarked
package dev.rowan.it.linearizability;

import org.jspecify.annotations.NullMarked;
