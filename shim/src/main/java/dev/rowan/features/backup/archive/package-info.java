/** The format of a backup archive, and the code that restores a store from it. */
@NullMarked
package dev.rowan.features.backup.archive;

import org.jspecify.annotations.NullMarked;
