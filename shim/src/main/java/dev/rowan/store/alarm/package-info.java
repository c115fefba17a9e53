/** Alarms, and how they are stored. */
@NullMarked
package dev.rowan.store.alarm;

import org.jspecify.annotations.NullMarked;
