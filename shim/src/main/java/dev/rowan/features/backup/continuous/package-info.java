/** Archives a running store, and verifies that the archive can be restored. */
@NullMarked
package dev.rowan.features.backup.continuous;

import org.jspecify.annotations.NullMarked;
