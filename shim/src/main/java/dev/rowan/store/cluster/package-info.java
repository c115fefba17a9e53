/** The instances that share a store, and their leader. */
@NullMarked
package dev.rowan.store.cluster;

import org.jspecify.annotations.NullMarked;
