/**
 * Builds the packages that users install: a distribution tarball and a container image. This code
 * runs during the build, and targets the architecture of the build host.
 */
@NullMarked
package dev.rowan.packaging;

import org.jspecify.annotations.NullMarked;
