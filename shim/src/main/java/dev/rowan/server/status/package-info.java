/**
 * The state of a running server and its problems, as {@code rowan status} and the console show
 * them.
 */
@NullMarked
package dev.rowan.server.status;

import org.jspecify.annotations.NullMarked;
