/**
 * The SQL that is common to all databases. It is written with jOOQ, and rendered either at build
 * time or on first use.
 */
@NullMarked
package dev.rowan.dialects.sql;

import org.jspecify.annotations.NullMarked;
