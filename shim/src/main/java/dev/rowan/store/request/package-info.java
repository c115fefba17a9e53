/** What callers pass to a store: commands, reads, and who calls. */
@NullMarked
package dev.rowan.store.request;

import org.jspecify.annotations.NullMarked;
