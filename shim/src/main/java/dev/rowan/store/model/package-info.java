/** What a store shows of itself, and how its meta rows are encoded. */
@NullMarked
package dev.rowan.store.model;

import org.jspecify.annotations.NullMarked;
