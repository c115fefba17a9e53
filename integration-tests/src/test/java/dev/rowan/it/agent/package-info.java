/** A Java agent that lets a test skew a server's clock and slow down its disk. */
@NullMarked
package dev.rowan.it.agent;

import org.jspecify.annotations.NullMarked;
