/** The SQL that all databases share: built with jOOQ, and rendered in the build or on first use. */
@NullMarked
package dev.rowan.dialects.sql;

import org.jspecify.annotations.NullMarked;
