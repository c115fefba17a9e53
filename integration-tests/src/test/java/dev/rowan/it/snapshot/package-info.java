/**
 * Tests that exchange snapshots between etcd and Rowan in both directions, using etcd's own tools.
 */
@NullMarked
package dev.rowan.it.snapshot;

import org.jspecify.annotations.NullMarked;
