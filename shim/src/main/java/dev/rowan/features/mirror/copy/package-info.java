/** Copies the source into the mirror, and keeps the mirror up to date. */
@NullMarked
package dev.rowan.features.mirror.copy;

import org.jspecify.annotations.NullMarked;
