/** The client of the store that is followed: its members, its watch and its renewals. */
@NullMarked
package dev.rowan.follow.source;

import org.jspecify.annotations.NullMarked;
