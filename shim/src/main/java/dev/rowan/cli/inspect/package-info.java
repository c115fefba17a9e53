/** The commands {@code history}, {@code show} and {@code deleted}. */
@NullMarked
package dev.rowan.cli.inspect;

import org.jspecify.annotations.NullMarked;
