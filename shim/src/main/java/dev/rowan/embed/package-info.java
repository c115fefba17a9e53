/** Rowan in the process of a Java program. */
@NullMarked
package dev.rowan.embed;

import org.jspecify.annotations.NullMarked;
