package dev.rowan.quorum;

import dev.rowan.base.etcd.StartException;
import dev.rowan.quorum.QuorumConfig.Member;
import dev.rowan.raft.Beginning;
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
 * The member's identity as stored in its log directory. It overrides the flags.
 *
 * @param identity null if the directory has no member yet
 * @param begun whether the member has begun a log. False for a restored member until it starts
 * @param first the members with which the cluster begins; they count until the log has members.
 *     Empty if this member joined later, or if an earlier version of Rowan wrote the directory
 */
public record MemberFolder(
    Path path, @Nullable MemberIdentity identity, boolean begun, List<Member> first) {

  public MemberFolder {
    first = List.copyOf(first);
  }

  /** Whether a directory belongs to a member. It need not exist. */
  public static boolean hasMember(Path path) {
    return RaftMembers.hasMember(path);
  }

  /**
   * Reads a directory, which need not exist.
   *
   * @throws StartException if it is unreadable, or another program's
   */
  static MemberFolder read(Path path) throws StartException {
    try {
      MemberIdentity identity = RaftMembers.identity(path);
      if (identity == null) {
        RaftMembers.checkUnused(path);
      }
      Beginning beginning = RaftMembers.beginning(path);
      return new MemberFolder(path, identity, beginning.begun(), parse(beginning.first()));
    } catch (RaftException e) {
      throw new StartException(String.valueOf(e.getMessage()), e);
    } catch (IOException | IllegalArgumentException e) {
      throw new StartException(path + ": the first members are unreadable: " + e, e);
    }
  }

  /** Stores an identity and the first members, durably. Returns the updated directory. */
  MemberFolder give(MemberIdentity to, List<Member> members) throws IOException {
    RaftMembers.give(path, to, new Beginning(begun, text(members)));
    return new MemberFolder(path, to, begun, members);
  }

  /** Undoes {@link #give}, unless the member has written anything else. */
  void release() throws IOException {
    RaftMembers.release(path);
  }

  /** One of the first members; null if none has the id. */
  @Nullable Member first(long id) {
    return first.stream().filter(member -> member.id() == id).findFirst().orElse(null);
  }

  /** A line for each member: {@code id,name,URL,...}. Neither names nor URLs have commas. */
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
