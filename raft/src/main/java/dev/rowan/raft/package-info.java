/**
 * Lets several members agree on a single order of entries, using Apache Ratis. This module treats
 * entries as opaque bytes.
 *
 * <pre>{@code
 * RaftMember member = RaftMembers.open(config, new RaftStateMachine() {
 *   public LogPosition applied() { return file.position(); }             // stored with the state
 *   public void apply(LogPosition at, ByteString entry) {                // on the applier thread
 *     file.inTransaction(() -> { evaluate(entry); file.position(at); });
 *   }
 *   ...
 * }, (term, leader) -> ..., calls);
 *
 * member.propose(batch)                                  // on the leader; one entry per batch
 *     .whenComplete((position, thrown) -> ...);          // applied locally, lost, or unknown
 * member.readIndex().thenAccept(index -> whenApplied(index, reads));
 * }</pre>
 *
 * <p>This package contains the types that the application uses. The subpackage {@code ratis} adapts
 * Ratis, {@code files} checks the member's directory, and {@code transport} manages the connections
 * between members. {@code member} assembles these parts.
 *
 * <p><b>Writes.</b> If this member is the leader, {@link dev.rowan.raft.RaftMember#propose} appends
 * the entry to the Ratis log ({@code Proposals}, {@code ProposalAppender}). One {@code Appender}
 * for each other member sends the entry immediately, while Ratis syncs it to the local disk. The
 * other members sync it too. Ratis commits the entry once it is on disk on a majority that includes
 * the leader. On each member, the {@code Applier} passes the entry to the state machine, and on the
 * leader it also completes the proposal's future.
 *
 * <p><b>At most once.</b> A proposal is appended only once. Therefore, when an entry of a later
 * term is applied, every pending proposal of an earlier term is known to be lost, and the
 * application may propose it again. If a proposal times out before that is known, its outcome is
 * reported as unknown.
 *
 * <p><b>Durability.</b> An entry is acknowledged when a majority of the members have it in their
 * logs on disk. After a crash, the state machine may be missing the entries since the last {@link
 * dev.rowan.raft.RaftStateMachine#persist}; they are replayed from {@link
 * dev.rowan.raft.RaftStateMachine#applied}. {@code persist} is called after a certain number of
 * entries or bytes, and the earlier part of the log is then deleted in whole files. {@code
 * RaftDirectory} describes the files, and checks them before the member starts.
 *
 * <p><b>Snapshots.</b> A member that needs deleted entries requests a snapshot from the leader. On
 * the leader, {@link dev.rowan.raft.RaftStateMachine#snapshot} writes a file while entries are
 * being applied. On the receiving member, {@link dev.rowan.raft.RaftStateMachine#install} replaces
 * the state between two entries.
 *
 * <p><b>Calls.</b> Members use {@link dev.rowan.raft.RaftMember#call} to exchange messages that
 * don't belong in the log. A call is sent only after the other member has confirmed its identity,
 * so a call that fails before the confirmation was not executed. If it fails later, its outcome is
 * unknown.
 *
 * <p><b>Threads.</b> {@code PeerThreads} creates this module's threads. Ratis names its own threads
 * after the member's id.
 */
@NullMarked
package dev.rowan.raft;

import org.jspecify.annotations.NullMarked;
