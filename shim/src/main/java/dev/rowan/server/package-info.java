/** The server, which opens a store and serves it on network ports. */
@NullMarked
package dev.rowan.server;

import org.jspecify.annotations.NullMarked;
