/**
 * Follows a running etcd or Rowan with equal revisions, and takes over from it. {@link
 * dev.rowan.follow.Follower} connects the parts.
 */
@NullMarked
package dev.rowan.follow;

import org.jspecify.annotations.NullMarked;
