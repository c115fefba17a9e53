/** The SQL for the retained history, which is the same for every database. */
@NullMarked
package dev.rowan.dialects.history;

import org.jspecify.annotations.NullMarked;
