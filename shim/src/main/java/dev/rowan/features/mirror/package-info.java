/**
 * Mirrors a running etcd cluster or Rowan server with identical revisions, and takes over from it.
 * {@link dev.rowan.features.mirror.Mirror} wires the components together.
 */
@NullMarked
package dev.rowan.features.mirror;

import org.jspecify.annotations.NullMarked;
