/** The revision log in a PostgreSQL database, to which any number of instances can append. */
@NullMarked
package dev.rowan.dialects.postgres;

import org.jspecify.annotations.NullMarked;
