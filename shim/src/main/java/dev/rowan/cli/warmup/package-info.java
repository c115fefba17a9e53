/** Trains the JVM's class cache when Rowan is built. */
@NullMarked
package dev.rowan.cli.warmup;

import org.jspecify.annotations.NullMarked;
