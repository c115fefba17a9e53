/** The adapter to Apache Ratis, with the guards that docs/dev/ratis.md explains. */
@NullMarked
package dev.rowan.raft.ratis;

import org.jspecify.annotations.NullMarked;
