/**
 * The resources that the host process provides to a store: threads, memory, metrics and a failure
 * handler.
 */
@NullMarked
package dev.rowan.store.host;

import org.jspecify.annotations.NullMarked;
