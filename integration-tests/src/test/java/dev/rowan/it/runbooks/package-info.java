/**
 * Tests that follow the runbooks for a quorum word for word, using the flags from the systemd unit.
 */
@NullMarked
package dev.rowan.it.runbooks;

import org.jspecify.annotations.NullMarked;
