/**
 * Tests that unpack and run the packages that users install: the distribution tarball and the
 * container image.
 */
@NullMarked
package dev.rowan.it.packaging;

import org.jspecify.annotations.NullMarked;
