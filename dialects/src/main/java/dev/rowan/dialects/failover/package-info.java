/** The types that a store uses to recover when its database fails over or loses commits. */
@NullMarked
package dev.rowan.dialects.failover;

import org.jspecify.annotations.NullMarked;
