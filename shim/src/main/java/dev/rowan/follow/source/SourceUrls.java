package dev.rowan.follow.source;

import com.google.common.net.InetAddresses;
import dev.rowan.proto.rowanpb.SourceMember;
import java.net.InetAddress;
import java.net.URI;
import java.util.List;
import java.util.Objects;
import java.util.stream.Stream;

/**
 * The client URLs of the source under one ownership.
 *
 * @param configured those that the operator has named
 * @param members as the source lists them; empty if they are unknown
 */
public record SourceUrls(List<URI> configured, List<SourceMember> members) {
  /** The URLs that members advertise besides the configured ones, and that may carry the data. */
  List<URI> learned() {
    boolean allowsPlain = configured.stream().anyMatch(url -> url.getScheme().equals("http"));
    return advertised().stream()
        .filter(url -> allowsPlain || url.getScheme().equals("https"))
        .filter(url -> !configured.contains(url))
        .toList();
  }

  /** Every URL at which a running member might answer. */
  public List<URI> all() {
    return Stream.concat(configured.stream(), advertised().stream()).distinct().toList();
  }

  private List<URI> advertised() {
    return members.stream().flatMap(member -> usable(member).stream()).distinct().toList();
  }

  /** Members without a URL that leads to them from here. The configured ones lead to a lone one. */
  public List<SourceMember> unaddressable() {
    return members.size() == 1
        ? List.of()
        : members.stream().filter(member -> usable(member).isEmpty()).toList();
  }

  /** etcd advertises localhost by default, which means another machine unless it runs here. */
  private List<URI> usable(SourceMember member) {
    boolean runsHere = configured.stream().anyMatch(SourceUrls::isLocal);
    return member.getClientUrlsList().stream()
        .filter(FollowConfig::isUrl)
        .map(URI::create)
        .filter(url -> runsHere || !isLocal(url))
        .toList();
  }

  private static boolean isLocal(URI url) {
    String host = Objects.requireNonNullElse(url.getHost(), "");
    if (!InetAddresses.isUriInetAddress(host)) {
      return host.equalsIgnoreCase("localhost");
    }
    InetAddress address = InetAddresses.forUriString(host);
    return address.isLoopbackAddress() || address.isAnyLocalAddress();
  }
}
