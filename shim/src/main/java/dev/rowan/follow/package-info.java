/**
 * Mirrors a running etcd cluster or Rowan server with identical revisions, and takes over from it.
 * {@link dev.rowan.follow.Follower} wires the components together.
 */
@NullMarked
package dev.rowan.follow;

import org.jspecify.annotations.NullMarked;
