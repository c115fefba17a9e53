package dev.rowan.features.mirror.source;

import com.google.common.net.InetAddresses;
import dev.rowan.proto.rowanpb.SourceMember;
import java.net.InetAddress;
import java.net.URI;
import java.util.List;
import java.util.Objects;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The client URLs of the source, both configured and discovered.
 *
 * @param configured the URLs that the operator specified
 * @param members the members as listed by the source, or an empty list if they are unknown
 */
public record SourceUrls(List<URI> configured, List<SourceMember> members) {
  /**
   * Returns the URLs that members advertise in addition to the configured ones. Plaintext URLs are
   * included only if a configured URL is plaintext too.
   */
  private List<URI> discovered() {
    boolean allowsPlain = configured.stream().anyMatch(url -> url.getScheme().equals("http"));
    return advertised().stream()
        .filter(url -> allowsPlain || url.getScheme().equals("https"))
        .filter(url -> !configured.contains(url))
        .toList();
  }

  /**
   * Returns the URLs in nonempty groups: the configured ones, the discovered ones, and finally the
   * one to avoid.
   */
  List<List<URI>> byPreference(@Nullable URI avoided) {
    List<URI> discovered = discovered();
    Predicate<URI> isAvoided = url -> url.equals(avoided);
    return Stream.of(
            configured.stream().filter(isAvoided.negate()),
            discovered.stream().filter(isAvoided.negate()),
            Stream.concat(configured.stream(), discovered.stream()).filter(isAvoided))
        .map(Stream::toList)
        .filter(group -> !group.isEmpty())
        .toList();
  }

  /** Returns every URL at which a running member might respond. */
  public List<URI> all() {
    return Stream.concat(configured.stream(), advertised().stream()).distinct().toList();
  }

  private List<URI> advertised() {
    return members.stream().flatMap(member -> usable(member).stream()).distinct().toList();
  }

  /**
   * Returns the members that have no URL that is usable from this host. A single-member cluster
   * yields an empty list, because the configured URLs must lead to its only member.
   */
  public List<SourceMember> unaddressable() {
    return members.size() == 1
        ? List.of()
        : members.stream().filter(member -> usable(member).isEmpty()).toList();
  }

  /**
   * Returns a member's usable URLs. etcd advertises localhost by default, which is usable only if
   * the source runs on the same host as Rowan.
   */
  private List<URI> usable(SourceMember member) {
    boolean sourceIsLocal = configured.stream().anyMatch(SourceUrls::isLocal);
    return member.getClientUrlsList().stream()
        .filter(MirrorConfig::isUrl)
        .map(URI::create)
        .filter(url -> sourceIsLocal || !isLocal(url))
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
