/** What the store held at an earlier moment, and what changed since. */
@NullMarked
package dev.rowan.store.history;

import org.jspecify.annotations.NullMarked;
