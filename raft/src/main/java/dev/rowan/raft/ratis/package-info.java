/**
 * The adapter to Apache Ratis, including the safeguards that are explained in docs/dev/ratis.md.
 */
@NullMarked
package dev.rowan.raft.ratis;

import org.jspecify.annotations.NullMarked;
