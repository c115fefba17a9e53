/** The format of a backup archive, and how it is restored. */
@NullMarked
package dev.rowan.backup.archive;

import org.jspecify.annotations.NullMarked;
