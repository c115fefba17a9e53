/**
 * Agrees on one order of entries among several members, with Apache Ratis. Entries are opaque bytes
 * here.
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
 * member.propose(batch)                                  // on the leader; one batch an entry
 *     .whenComplete((position, thrown) -> ...);          // applied here; or lost; or unknown
 * member.readIndex().thenAccept(index -> whenApplied(index, reads));
 * }</pre>
 *
 * <p>This package has the types that the application uses. {@code ratis} adapts Ratis, {@code
 * files} checks the member's directory, and {@code transport} has the connections between members.
 * {@code member} puts them together.
 *
 * <p><b>A write.</b> {@link dev.rowan.raft.RaftMember#propose} appends the entry to Ratis' log, if
 * this member leads ({@code Proposals}, {@code Intake}). An {@code Appender} for each other member
 * sends it at once, while Ratis syncs it here. The others sync it too. With a majority of disks,
 * this member's among them, Ratis commits the entry. On each member the {@code Applier} gives it to
 * the state machine, and completes the proposal's future on the leader.
 *
 * <p><b>At most once.</b> A proposal is appended once. So once an entry of a later term is applied,
 * every open proposal of an earlier one is known to be lost, and the application may propose it
 * again. If that isn't known at the timeout, the outcome is reported as unknown.
 *
 * <p><b>Durability.</b> An entry is acknowledged when a majority has it on disk, in the log. After
 * a crash the state machine may lack entries since the last {@link
 * dev.rowan.raft.RaftStateMachine#persist}; they are applied again, from {@link
 * dev.rowan.raft.RaftStateMachine#applied} on. {@code persist} is called after a number of entries
 * or bytes, and then the log before it is deleted by whole files. {@code RaftFolder} describes the
 * files, and checks them before the member starts.
 *
 * <p><b>Snapshots.</b> A member that needs deleted entries requests the leader's state. There
 * {@link dev.rowan.raft.RaftStateMachine#snapshot} writes a file while entries are being applied.
 * Here {@link dev.rowan.raft.RaftStateMachine#install} replaces the state between two entries.
 *
 * <p><b>Calls.</b> Members also exchange messages that don't belong in the log: {@link
 * dev.rowan.raft.RaftMember#call}. A call is sent once the other member has confirmed its identity.
 * A call that fails before the confirmation was not executed. After a later failure, the outcome is
 * unknown.
 *
 * <p><b>Older versions.</b> Members of version 0.1 can belong to the same quorum. As followers they
 * stream proposals to the leader, which accepts them ({@code ProposalStreams}).
 *
 * <p><b>Threads.</b> {@code PeerThreads} creates this module's threads. Ratis names its own after
 * the member's id.
 */
@NullMarked
package dev.rowan.raft;

import org.jspecify.annotations.NullMarked;
