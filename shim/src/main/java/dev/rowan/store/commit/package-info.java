/**
 * Puts commands in order and commits them; reads what other instances commit; keeps reads
 * linearizable.
 */
@NullMarked
package dev.rowan.store.commit;

import org.jspecify.annotations.NullMarked;
