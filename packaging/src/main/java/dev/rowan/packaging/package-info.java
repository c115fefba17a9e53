/**
 * Builds the packages that users install: a distribution as a tar, and a container image. Runs
 * during the build, for the architecture of its machine.
 */
@NullMarked
package dev.rowan.packaging;

import org.jspecify.annotations.NullMarked;
