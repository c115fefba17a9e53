/**
 * Tests that run concurrent clients against several instances while injecting faults, and check the
 * responses and all watch events against a single total order of the writes. The checks use only
 * etcd's API, so they work for any server that implements it.
 */
@NullMarked
package dev.rowan.it.linearizability;

import org.jspecify.annotations.NullMarked;
