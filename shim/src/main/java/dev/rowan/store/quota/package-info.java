/**
 * The fair quota policy, which attributes storage to key prefixes, decides which writes to refuse,
 * and frees space by compacting early.
 */
@NullMarked
package dev.rowan.store.quota;

import org.jspecify.annotations.NullMarked;
