/**
 * The list of a quorum's members, and its changes.
 *
 * <ol>
 *   <li>{@code QuorumClusterService} passes a client's change to {@code MemberRequests}, which
 *       sends it to the leader.
 *   <li>There {@code MemberDecisions} checks whether the quorum survives it ({@code
 *       ReconfigurationCheck}), and {@code MemberProposals} appends it to Raft's log. {@code
 *       Membership} applies it on every member to the {@code MemberList}.
 *   <li>{@code Reconciliation} on the leader makes Raft's own set of members follow the list, one
 *       change at a time. A new member is a learner until it is up to date. If the leader is lost,
 *       the next one continues.
 * </ol>
 *
 * <p>{@code MemberAnnouncer} publishes each member's name and client URLs the same way. {@code
 * CallGate} and {@code LearnerRejection} reject calls as etcd's interceptors do.
 */
@NullMarked
package dev.rowan.quorum.members;

import org.jspecify.annotations.NullMarked;
