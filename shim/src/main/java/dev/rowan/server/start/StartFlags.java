package dev.rowan.server.start;

import dev.rowan.quorum.QuorumConfig;
import dev.rowan.server.config.Flag;
import dev.rowan.server.config.ServerConfig;
import org.jspecify.annotations.Nullable;

/**
 * The flags that decide which data a start serves.
 *
 * @param replacesKine whether the command is {@code rowan kine}; false for a quorum's member
 */
record StartFlags(
    Role role,
    boolean replacesKine,
    boolean beginEmpty,
    boolean ignoreNewerSource,
    boolean restoreIfEmpty) {

  enum Role {
    /** The only server of a file, or an instance over a database server. */
    SERVER,
    /** A server with {@code --follow}. */
    MIRROR,
    /** A member that would begin a new quorum if it had no data. */
    MEMBER,
    /** A member that would get its data from a running quorum. */
    JOINING_MEMBER
  }

  static StartFlags of(ServerConfig config, @Nullable QuorumConfig member) {
    Role role;
    if (member != null) {
      role = member.start() == QuorumConfig.Start.NEW ? Role.MEMBER : Role.JOINING_MEMBER;
    } else {
      role = config.follow() == null ? Role.SERVER : Role.MIRROR;
    }
    return new StartFlags(
        role,
        config.kine().replaced() && member == null,
        config.isOn(Flag.BEGIN_EMPTY),
        config.isOn(Flag.IGNORE_NEWER_SOURCE),
        config.isOn(Flag.RESTORE_IF_EMPTY));
  }

  boolean isMember() {
    return role == Role.MEMBER || role == Role.JOINING_MEMBER;
  }
}
