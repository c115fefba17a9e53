/** Forwards commands to the leader, and returns its responses. */
@NullMarked
package dev.rowan.features.quorum.forward;

import org.jspecify.annotations.NullMarked;
