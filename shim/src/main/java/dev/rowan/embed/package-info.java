/** Runs Rowan inside the process of a Java application. */
@NullMarked
package dev.rowan.embed;

import org.jspecify.annotations.NullMarked;
