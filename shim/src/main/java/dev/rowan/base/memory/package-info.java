/** The pool from which all parts of a server take their memory, and the prices that they pay. */
@NullMarked
package dev.rowan.base.memory;

import org.jspecify.annotations.NullMarked;
