/** Checks a request's form, and identifies its caller. */
@NullMarked
package dev.rowan.store.access;

import org.jspecify.annotations.NullMarked;
