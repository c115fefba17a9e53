/** The part of an embedded server that needs Rowan's libraries. It is no public interface. */
@NullMarked
package dev.rowan.embed.server;

import org.jspecify.annotations.NullMarked;
