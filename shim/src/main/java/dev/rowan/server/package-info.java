/** A server: opens a store and serves it on ports. */
@NullMarked
package dev.rowan.server;

import org.jspecify.annotations.NullMarked;
