package dev.rowan.server.start;

import dev.rowan.features.quorum.QuorumConfig;
import dev.rowan.server.config.Flag;
import dev.rowan.server.config.ServerConfig;
import org.jspecify.annotations.Nullable;

/**
 * The flags that determine which data the server serves at startup.
 *
 * @param backsUp whether {@code --backup-url} names an archive
 * @param replacesKine whether the command is {@code rowan kine}; always false for a quorum member
 */
record StartFlags(
    Role role,
    boolean replacesKine,
    boolean beginEmpty,
    boolean ignoreNewerSource,
    boolean restoreIfEmpty,
    boolean backsUp) {

  enum Role {
    /** A single server with a SQLite file, or an instance that uses a database server. */
    SERVER,
    /** A server with {@code --follow}. */
    MIRROR,
    /** A member that bootstraps a new quorum if it has no data. */
    MEMBER,
    /** A member that joins a running quorum and gets its data from the other members. */
    JOINING_MEMBER
  }

  static StartFlags of(ServerConfig config, @Nullable QuorumConfig member) {
    Role role;
    if (member != null) {
      role = member.mayCreateCluster() ? Role.MEMBER : Role.JOINING_MEMBER;
    } else {
      role = config.follow() == null ? Role.SERVER : Role.MIRROR;
    }
    return new StartFlags(
        role,
        config.kine().replaced() && member == null,
        config.isOn(Flag.BEGIN_EMPTY),
        config.isOn(Flag.IGNORE_NEWER_SOURCE),
        config.isOn(Flag.RESTORE_IF_EMPTY),
        config.backup() != null);
  }

  boolean isMember() {
    return role == Role.MEMBER || role == Role.JOINING_MEMBER;
  }
}
