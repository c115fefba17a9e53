/**
 * Orders and commits commands, reads the commits of other instances, and keeps reads linearizable.
 */
@NullMarked
package dev.rowan.store.commit;

import org.jspecify.annotations.NullMarked;
