/** What fills the store, and what is written most. */
@NullMarked
package dev.rowan.store.resources;

import org.jspecify.annotations.NullMarked;
