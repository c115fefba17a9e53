/** Makes the copy of the source, and keeps it current. */
@NullMarked
package dev.rowan.follow.copy;

import org.jspecify.annotations.NullMarked;
