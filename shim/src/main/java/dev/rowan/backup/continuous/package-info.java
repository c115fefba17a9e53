/** Archives a running store, and proves that the archive restores. */
@NullMarked
package dev.rowan.backup.continuous;

import org.jspecify.annotations.NullMarked;
