package dev.rowan.raft.files;

import dev.rowan.raft.LogPosition;
import dev.rowan.raft.Peer;
import dev.rowan.raft.transport.Frame;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HexFormat;
import java.util.List;
import java.util.UUID;
import org.apache.ratis.proto.RaftProtos.LogEntryProto;
import org.apache.ratis.proto.RaftProtos.RaftConfigurationProto;
import org.apache.ratis.proto.RaftProtos.RaftPeerProto;
import org.apache.ratis.proto.RaftProtos.RaftPeerRole;
import org.apache.ratis.protocol.RaftGroupId;
import org.apache.ratis.protocol.RaftPeer;
import org.apache.ratis.protocol.RaftPeerId;

/** Converts members between Ratis' types and Rowan's. */
public final class Peers {
  private static final int HEX = 16;

  private Peers() {}

  public static RaftPeerId id(long id) {
    return RaftPeerId.valueOf(HexFormat.of().toHexDigits(id));
  }

  public static long id(RaftPeerId id) {
    return Long.parseUnsignedLong(id.toString(), HEX);
  }

  public static long id(ByteBuffer id) {
    return Long.parseUnsignedLong(StandardCharsets.UTF_8.decode(id).toString(), HEX);
  }

  public static RaftGroupId group(long clusterId) {
    return RaftGroupId.valueOf(new UUID(clusterId, Frame.MAGIC));
  }

  public static RaftPeer of(Peer peer, int priority) {
    return RaftPeer.newBuilder()
        .setId(id(peer.id()))
        .setAddress(peer.address())
        .setPriority(priority)
        .setStartupRole(role(peer.role()))
        .build();
  }

  private static RaftPeerRole role(Peer.Role role) {
    return switch (role) {
      case VOTER -> RaftPeerRole.FOLLOWER;
      case LEARNER -> RaftPeerRole.LISTENER;
    };
  }

  public static List<RaftPeer> of(Collection<Peer> peers, Peer.Role role, int priority) {
    return peers.stream()
        .filter(peer -> peer.role() == role)
        .map(peer -> of(peer, priority))
        .toList();
  }

  /** Returns the voters and learners in one list, ordered by their unsigned ids. */
  public static List<Peer> of(Collection<RaftPeer> voters, Collection<RaftPeer> learners) {
    List<Peer> peers = new ArrayList<>();
    voters.forEach(peer -> peers.add(of(peer.getRaftPeerProto(), Peer.Role.VOTER)));
    learners.forEach(peer -> peers.add(of(peer.getRaftPeerProto(), Peer.Role.LEARNER)));
    return sorted(peers);
  }

  /** Returns a configuration entry that sets the membership to exactly the given peers. */
  public static LogEntryProto entry(LogPosition position, List<Peer> peers) {
    RaftConfigurationProto.Builder members = RaftConfigurationProto.newBuilder();
    of(peers, Peer.Role.VOTER, 0).forEach(peer -> members.addPeers(peer.getRaftPeerProto()));
    of(peers, Peer.Role.LEARNER, 0).forEach(peer -> members.addListeners(peer.getRaftPeerProto()));
    return LogEntryProto.newBuilder()
        .setTerm(position.term())
        .setIndex(position.index())
        .setConfigurationEntry(members)
        .build();
  }

  public static List<Peer> of(RaftConfigurationProto configuration) {
    List<Peer> peers = new ArrayList<>();
    for (RaftPeerProto peer : configuration.getPeersList()) {
      peers.add(of(peer, Peer.Role.VOTER));
    }
    for (RaftPeerProto peer : configuration.getListenersList()) {
      peers.add(of(peer, Peer.Role.LEARNER));
    }
    return sorted(peers);
  }

  /** Returns the members of both the old and the new configuration, with the old ones first. */
  public static List<Peer> ofOldAndNew(RaftConfigurationProto configuration) {
    List<Peer> peers = new ArrayList<>();
    configuration.getOldPeersList().forEach(peer -> peers.add(of(peer, Peer.Role.VOTER)));
    configuration.getOldListenersList().forEach(peer -> peers.add(of(peer, Peer.Role.LEARNER)));
    peers.addAll(of(configuration));
    return peers;
  }

  private static Peer of(RaftPeerProto peer, Peer.Role role) {
    return new Peer(id(peer.getId().asReadOnlyByteBuffer()), peer.getAddress(), role);
  }

  private static List<Peer> sorted(List<Peer> peers) {
    peers.sort((a, b) -> Long.compareUnsigned(a.id(), b.id()));
    return List.copyOf(peers);
  }
}
