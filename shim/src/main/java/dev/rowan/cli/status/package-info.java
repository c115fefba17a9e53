/** The commands {@code status} and {@code console}, which show a running server. */
@NullMarked
package dev.rowan.cli.status;

import org.jspecify.annotations.NullMarked;
