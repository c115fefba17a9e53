/** The commands {@code history}, {@code show} and {@code deleted}. */
@NullMarked
package dev.rowan.features.history.inspect;

import org.jspecify.annotations.NullMarked;
