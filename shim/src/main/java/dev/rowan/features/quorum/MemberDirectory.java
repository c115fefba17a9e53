package dev.rowan.features.quorum;

import dev.rowan.base.etcd.StartException;
import dev.rowan.features.quorum.QuorumConfig.Member;
import dev.rowan.raft.BootstrapState;
import dev.rowan.raft.MemberIdentity;
import dev.rowan.raft.RaftException;
import dev.rowan.raft.member.RaftMembers;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * The member's identity as stored in its log directory. The stored identity takes precedence over
 * the flags.
 *
 * @param identity null if the directory doesn't belong to a member yet
 * @param hasLog whether the member has created its Raft log. False for a restored member until it
 *     starts
 * @param first the cluster's initial members, which apply until the log contains a member list.
 *     Empty if this member joined later, or if an earlier version of Rowan wrote the directory
 */
public record MemberDirectory(
    Path path, @Nullable MemberIdentity identity, boolean hasLog, List<Member> first) {

  public MemberDirectory {
    first = List.copyOf(first);
  }

  /** Returns whether a directory belongs to a member. The directory need not exist. */
  public static boolean hasMember(Path path) {
    return RaftMembers.hasMember(path);
  }

  /**
   * Reads a directory, which need not exist.
   *
   * @throws StartException if the directory is unreadable or belongs to another program
   */
  static MemberDirectory read(Path path) throws StartException {
    try {
      MemberIdentity identity = RaftMembers.identity(path);
      if (identity == null) {
        RaftMembers.checkUnused(path);
      }
      BootstrapState beginning = RaftMembers.beginning(path);
      return new MemberDirectory(
          path, identity, beginning.hasLog(), parse(beginning.initialMembers()));
    } catch (RaftException e) {
      throw new StartException(String.valueOf(e.getMessage()), e);
    } catch (IOException | IllegalArgumentException e) {
      throw new StartException(path + ": cannot read the initial member list: " + e, e);
    }
  }

  /**
   * Durably stores an identity and the initial members, and returns the updated state of the
   * directory.
   */
  MemberDirectory assignIdentity(MemberIdentity to, List<Member> members) throws IOException {
    RaftMembers.assign(path, to, new BootstrapState(hasLog, text(members)));
    return new MemberDirectory(path, to, hasLog, members);
  }

  /** Undoes {@link #assignIdentity}, unless the member has written anything since. */
  void release() throws IOException {
    RaftMembers.release(path);
  }

  /** Returns the initial member with the given id, or null if there is none. */
  @Nullable Member first(long id) {
    return first.stream().filter(member -> member.id() == id).findFirst().orElse(null);
  }

  /**
   * Formats the members one per line, as {@code id,name,URL,...}. Names and URLs never contain
   * commas.
   */
  private static String text(List<Member> members) {
    return members.stream()
        .map(member ->
            "%x,%s,%s"
                .formatted(
                    member.id(),
                    member.name(),
                    member.peerUrls().stream()
                        .map(PeerUrl::toString)
                        .collect(Collectors.joining(","))))
        .collect(Collectors.joining("\n"));
  }

  private static List<Member> parse(String text) {
    List<Member> members = new ArrayList<>();
    for (String line : text.lines().toList()) {
      String[] parts = line.split(",", -1);
      if (parts.length < 3) {
        throw new IllegalArgumentException("a member without a URL: " + line);
      }
      List<PeerUrl> urls = Arrays.stream(parts).skip(2).map(PeerUrl::parse).toList();
      members.add(new Member(Long.parseUnsignedLong(parts[0], 16), parts[1], urls));
    }
    return members;
  }
}
