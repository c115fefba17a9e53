/** Appends to the log and reads from it despite failures, and tracks the log's condition. */
@NullMarked
package dev.rowan.store.log;

import org.jspecify.annotations.NullMarked;
