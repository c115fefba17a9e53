/** Today's version next to a real build of the released one. */
@NullMarked
package dev.rowan.it.upgrade;

import org.jspecify.annotations.NullMarked;
