/** Tests the RPC spans that a trace collector receives. */
@NullMarked
package dev.rowan.it.tracing;

import org.jspecify.annotations.NullMarked;
