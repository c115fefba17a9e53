/**
 * The member list of a quorum, and membership changes.
 *
 * <ol>
 *   <li>{@code QuorumClusterService} passes a client's change to {@code MemberRequests}, which
 *       sends it to the leader.
 *   <li>On the leader, {@code MemberDecisions} checks that the quorum would survive the change
 *       ({@code ReconfigurationCheck}), and {@code MemberProposals} appends it to Raft's log. On
 *       every member, {@code Membership} applies it to the {@code MemberList}.
 *   <li>{@code Reconciliation} on the leader updates Raft's own set of members to match the list,
 *       one change at a time. A new member is a learner until it is up to date. If the leader
 *       fails, the next leader continues the work.
 * </ol>
 *
 * <p>{@code MemberAnnouncer} publishes each member's name and client URLs in the same way. {@code
 * CallGate} and {@code LearnerRejection} reject calls as etcd's interceptors do.
 */
@NullMarked
package dev.rowan.features.quorum.members;

import org.jspecify.annotations.NullMarked;
