/** Keeps a command's intermediate rows on disk. */
@NullMarked
package dev.rowan.dialects.spool;

import org.jspecify.annotations.NullMarked;
