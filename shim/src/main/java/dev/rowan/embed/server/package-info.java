/** The part of an embedded server that depends on Rowan's libraries. It is not a public API. */
@NullMarked
package dev.rowan.embed.server;

import org.jspecify.annotations.NullMarked;
