/** The types through which a store exposes its state, and the encodings of its meta rows. */
@NullMarked
package dev.rowan.store.model;

import org.jspecify.annotations.NullMarked;
