/** The requests that callers pass to a store: commands, reads, and the caller's identity. */
@NullMarked
package dev.rowan.store.request;

import org.jspecify.annotations.NullMarked;
