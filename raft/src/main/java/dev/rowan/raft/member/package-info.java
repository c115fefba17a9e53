/**
 * Implements a Raft member: proposals, linearizable reads, membership changes, and the handling of
 * calls from other members.
 */
@NullMarked
package dev.rowan.raft.member;

import org.jspecify.annotations.NullMarked;
