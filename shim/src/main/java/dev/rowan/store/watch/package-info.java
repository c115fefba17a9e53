/** The Watch service, and the hub that sends commits to its watchers. */
@NullMarked
package dev.rowan.store.watch;

import org.jspecify.annotations.NullMarked;
