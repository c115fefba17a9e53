/** What a store gets from its program: threads, memory, metrics and a failure handler. */
@NullMarked
package dev.rowan.store.host;

import org.jspecify.annotations.NullMarked;
