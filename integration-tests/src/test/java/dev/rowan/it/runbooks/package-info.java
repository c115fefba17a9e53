/**
 * Tests that follow the runbooks in docs/quorum.md word for word, using the flags from the systemd
 * unit.
 */
@NullMarked
package dev.rowan.it.runbooks;

import org.jspecify.annotations.NullMarked;
