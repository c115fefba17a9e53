package dev.rowan.server.config;

import dev.rowan.base.etcd.HostPort;
import dev.rowan.dialects.endpoint.Endpoint;
import dev.rowan.features.backup.snapshot.EtcdDataDirectory;
import dev.rowan.features.backup.snapshot.RestoredEtcd;
import dev.rowan.features.quorum.MemberDirectory;
import dev.rowan.features.quorum.PeerUrl;
import dev.rowan.features.quorum.QuorumConfig;
import dev.rowan.features.quorum.QuorumConfig.Member;
import dev.rowan.features.quorum.QuorumConfig.Start;
import dev.rowan.features.quorum.SeededMember;
import dev.rowan.features.quorum.members.MemberIds;
import dev.rowan.net.grpc.Limits;
import dev.rowan.raft.RaftConfig;
import dev.rowan.server.config.ServerConfig.Addresses;
import dev.rowan.server.config.ServerConfig.Timing;
import dev.rowan.support.Memory;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/** Builds a {@link QuorumConfig} from a member's flags, and rejects contradictory flags. */
public final class QuorumOptions {
  private static final int MIB = 1 << 20;

  /**
   * The base size of a log entry. The maximum entry size is this value plus room for two requests.
   * Each member reserves memory for one entry. A batch that is larger than half an entry is split
   * across several entries.
   */
  private static final int ENTRY_BYTES_BASE = 2 * MIB;

  /** An entry has room for two maximum-size requests, one in each half. */
  private static final int REQUESTS_PER_ENTRY = 2;

  /**
   * The upper limit for --max-request-bytes in a quorum, because every member holds requests in
   * memory.
   */
  private static final int REQUEST_BYTES_MAX = 64 * MIB;

  /**
   * The maximum total size of the entries that are waiting to be replicated. The limit is raised if
   * necessary, so that at least two entries fit.
   */
  private static final long WAITING_BYTES_MAX = 64L * MIB;

  private final Flags flags;
  private final FlagValue cluster;

  /** Whether the data directory already contains the member list. */
  private final boolean hasStoredMembers;

  private QuorumOptions(Flags flags, FlagValue cluster, boolean hasStoredMembers) {
    this.hasStoredMembers = hasStoredMembers;
    this.flags = flags;
    this.cluster = cluster;
  }

  /**
   * Reads the flags.
   *
   * @param restoredMembers the number of members in the etcdutl-restored directory that will be
   *     imported, or 0 if there is none
   * @return the configuration, or null if --initial-cluster isn't set and the data directory
   *     doesn't belong to a member
   * @throws UsageException if flags contradict each other or require --initial-cluster
   */
  static @Nullable QuorumConfig read(
      Flags flags,
      Endpoint endpoint,
      Addresses addresses,
      Limits limits,
      Timing timing,
      int restoredMembers)
      throws UsageException {
    FlagValue cluster = flags.get(Flag.INITIAL_CLUSTER);
    boolean hasStoredMembers =
        endpoint instanceof Endpoint.Sqlite sqlite
            && (MemberDirectory.hasMember(dir(sqlite)) || isRestoredMember(flags, restoredMembers));
    if (cluster.isEmpty() && !hasStoredMembers) {
      checkStandalone(flags, endpoint);
      return null;
    }
    return new QuorumOptions(flags, cluster, hasStoredMembers)
        .config(endpoint, addresses, limits, timing);
  }

  /**
   * Returns whether etcdutl restored the data directory for a quorum member. This is always the
   * case if the directory lists several members. If it lists only one, the flags must also
   * configure a quorum.
   */
  private static boolean isRestoredMember(Flags flags, int restoredMembers) throws UsageException {
    boolean memberFlags =
        !flags.get(Flag.INITIAL_CLUSTER).isEmpty()
            || !flags.get(Flag.INITIAL_CLUSTER_STATE).word().equals("new")
            || (flags.given(Flag.LISTEN_PEER_URLS) != null
                && !flags.get(Flag.UNSAFE_NO_FSYNC).bool());
    return restoredMembers > 1 || (restoredMembers == 1 && memberFlags);
  }

  /**
   * Returns whether the member list may come from a directory that etcdutl restored. Only file
   * names are examined.
   */
  static boolean mayBeRestored(Endpoint endpoint) {
    if (!(endpoint instanceof Endpoint.Sqlite sqlite) || Files.exists(dir(sqlite))) {
      return false;
    }
    Path etcd = EtcdDataDirectory.replacedBy(directory(sqlite));
    return etcd != null && RestoredEtcd.mayBeAt(etcd);
  }

  /**
   * Reads the flags of a member that is restored from a snapshot into a new quorum.
   *
   * @return the member, or null if --initial-cluster isn't set
   * @throws UsageException if flags contradict each other or require --initial-cluster
   */
  public static @Nullable SeededMember seeded(Flags flags, Endpoint endpoint)
      throws UsageException {
    FlagValue cluster = flags.get(Flag.INITIAL_CLUSTER);
    if (cluster.isEmpty()) {
      checkStandalone(flags, endpoint);
      return null;
    }
    if (!(endpoint instanceof Endpoint.Sqlite sqlite)) {
      throw quorumNeedsFileError(flags, Flag.INITIAL_CLUSTER);
    }
    QuorumOptions options = new QuorumOptions(flags, cluster, false);
    List<Member> members = options.members();
    Member self = options.self(members);
    options.checkAdvertised(self);
    return new SeededMember(sqlite.file(), dir(sqlite), self.id(), members);
  }

  /**
   * Checks the flags of a server that isn't a quorum member. Quorum flags are ignored, because
   * operators commonly pass them to a single etcd server too. Flags for joining a cluster are the
   * exception. They are rejected, because the server would create its own store instead of joining.
   */
  private static void checkStandalone(Flags flags, Endpoint endpoint) throws UsageException {
    FlagValue state = flags.get(Flag.INITIAL_CLUSTER_STATE);
    boolean hasData = endpoint instanceof Endpoint.Sqlite(Path file) && Files.exists(file);
    if (!state.word().equals("new") && !hasData) {
      throw endpoint instanceof Endpoint.Sqlite
          ? state.error(" needs --initial-cluster: it is for members of a quorum")
          : quorumNeedsFileError(flags, Flag.INITIAL_CLUSTER_STATE);
    }
    for (Flag flag : Flag.values()) {
      FlagValue given = flags.given(flag);
      // --initial-advertise-peer-urls does affect a single server, which shows these URLs in its
      // member list.
      boolean listed =
          flag == Flag.INITIAL_ADVERTISE_PEER_URLS && endpoint instanceof Endpoint.Sqlite;
      if (given != null && flag.support == Flag.Support.QUORUM && !listed && !flags.isNoOp(flag)) {
        flags.recordIgnored(given);
      }
    }
    if (endpoint instanceof Endpoint.Sqlite sqlite && Files.exists(dir(sqlite))) {
      throw new UsageException(
          dir(sqlite)
              + (MemberDirectory.hasMember(dir(sqlite))
                  ? " belongs to a member of a quorum: delete its data directory, or "
                      + "specify a different one"
                  : " is the log directory of a quorum member, but it does not identify a "
                      + "member. Move it elsewhere, or specify a different data directory"));
    }
  }

  private static UsageException quorumNeedsFileError(Flags flags, Flag given) {
    return flags.contradiction(
        given,
        Flag.ENDPOINT,
        " cannot be used together: members of a quorum keep their data in files");
  }

  private static Path dir(Endpoint.Sqlite sqlite) {
    return directory(sqlite).resolve(QuorumConfig.DIRECTORY);
  }

  private static Path directory(Endpoint.Sqlite sqlite) {
    Path file = sqlite.file().toAbsolutePath();
    Path parent = file.getParent();
    return parent == null ? file : parent;
  }

  private QuorumConfig config(Endpoint endpoint, Addresses addresses, Limits limits, Timing timing)
      throws UsageException {
    if (!(endpoint instanceof Endpoint.Sqlite sqlite)) {
      throw quorumNeedsFileError(flags, Flag.INITIAL_CLUSTER);
    }
    if (flags.get(Flag.UNSAFE_NO_FSYNC).bool()) {
      throw flags.contradiction(
          Flag.UNSAFE_NO_FSYNC,
          Flag.INITIAL_CLUSTER,
          " cannot be used together: members of a quorum always sync writes to disk");
    }
    Start start = start();
    List<PeerUrl> listen = listen(addresses);
    List<Member> members =
        hasStoredMembers ? membersAtRestart(listen) : membersAtFirstStart(start, listen);
    Member self = self(members);
    return new QuorumConfig(
        self.name(),
        members,
        start,
        listen,
        dir(sqlite),
        new RaftConfig.Timing(
            timing.heartbeatInterval(), timing.electionTimeout(), timing.requestTimeout()),
        raftLimits(limits),
        flags.get(Flag.STRICT_RECONFIG_CHECK).bool(),
        flags.get(Flag.MAX_LEARNERS).count(),
        PeerTlsOptions.read(flags, listen, self.peerUrls(), directory(sqlite)));
  }

  /** Returns the members to use at the first startup. The flags must be consistent. */
  private List<Member> membersAtFirstStart(Start start, List<PeerUrl> listen)
      throws UsageException {
    List<Member> members = start == Start.JOIN ? addedMembers() : members();
    Member self = self(members);
    if (start == Start.NEW || start == Start.AUTO) {
      checkAdvertised(self);
    }
    checkSchemes(self, listen);
    return members;
  }

  /**
   * Returns the members to use after a restart. By then the data directory has the authoritative
   * list, so missing or inconsistent flags are tolerated. In that case the result contains only
   * this member.
   */
  private List<Member> membersAtRestart(List<PeerUrl> listen) throws UsageException {
    try {
      if (!cluster.isEmpty()) {
        return membersAtFirstStart(Start.NEW, listen);
      }
    } catch (UsageException e) {
      flags.note(
          "this flag is ignored because the member already has data: " + e.getMessage(), cluster);
    }
    // The real id is in the data directory. Use 0 here, because no member has that id.
    return List.of(new Member(0, flags.get(Flag.NAME).text(), listen));
  }

  private Start start() throws UsageException {
    Start state =
        switch (flags.get(Flag.INITIAL_CLUSTER_STATE).word()) {
          case "existing" -> Start.JOIN;
          case "auto" -> Start.AUTO;
          default -> Start.NEW;
        };
    return flags.get(Flag.FORCE_NEW_CLUSTER).bool() ? Start.FORCE_NEW : state;
  }

  /** Returns the members, sorted by id. A member that is listed several times has several URLs. */
  private List<Member> members() throws UsageException {
    Map<String, List<PeerUrl>> urls = new TreeMap<>();
    for (String member : cluster.names()) {
      int equals = member.indexOf('=');
      if (equals < 1) {
        throw cluster.malformed();
      }
      urls.computeIfAbsent(member.substring(0, equals), name -> new ArrayList<>())
          .add(url(cluster, member.substring(equals + 1)));
    }
    return members(urls);
  }

  /** Parses the members in the format that {@code etcdctl member add} prints. */
  private List<Member> addedMembers() throws UsageException {
    String name = flags.get(Flag.NAME).text();
    FlagValue advertised = flags.given(Flag.INITIAL_ADVERTISE_PEER_URLS);
    Map<String, List<PeerUrl>> urls =
        AddedMembers.urls(cluster.text(), name, advertised == null ? "" : advertised.text());
    // If this member wasn't found, fall back to the strict parser, which reports the problem.
    boolean strict = !urls.containsKey(name) && !urls.containsKey("");
    return strict ? members() : members(urls);
  }

  private List<Member> members(Map<String, List<PeerUrl>> urls) throws UsageException {
    String token = flags.get(Flag.INITIAL_CLUSTER_TOKEN).text();
    List<Member> members = new ArrayList<>();
    urls.forEach((name, own) -> {
      own.sort(Comparator.comparing(PeerUrl::toString));
      long id = MemberIds.initialMemberId(own.stream().map(PeerUrl::toString).toList(), token);
      members.add(new Member(id, name, own));
    });
    checkDuplicates(members);
    members.sort((one, other) -> Long.compareUnsigned(one.id(), other.id()));
    return members;
  }

  private void checkDuplicates(List<Member> members) throws UsageException {
    Set<String> addresses = new HashSet<>();
    for (Member member : members) {
      for (PeerUrl url : member.peerUrls()) {
        if (!addresses.add(url.toString())) {
          throw cluster.error(": initial cluster " + text(members) + " has duplicate url");
        }
      }
    }
  }

  private static String text(List<Member> members) {
    return members.stream()
        .flatMap(member -> member.peerUrls().stream().map(url -> member.name() + "=" + url))
        .sorted()
        .collect(Collectors.joining(","));
  }

  private Member self(List<Member> members) throws UsageException {
    FlagValue name = flags.get(Flag.NAME);
    for (Member member : members) {
      if (member.name().equals(name.text())) {
        return member;
      }
    }
    throw name.error(
        ": couldn't find local name \"%s\" in the initial cluster configuration (%s)"
            .formatted(name.text(), cluster.label()));
  }

  private void checkAdvertised(Member self) throws UsageException {
    FlagValue given = flags.given(Flag.INITIAL_ADVERTISE_PEER_URLS);
    if (given == null || given.isEmpty()) {
      return;
    }
    List<PeerUrl> advertised = new ArrayList<>();
    for (String part : given.text().split(",", -1)) {
      advertised.add(url(given, part));
    }
    for (PeerUrl url : self.peerUrls()) {
      if (advertised.stream().noneMatch(url::isSameEndpoint)) {
        throw cluster.error(
            " has %s=%s but missing from %s=%s"
                .formatted(self.name(), url, given.label(), given.text()));
      }
    }
    for (PeerUrl url : advertised) {
      if (self.peerUrls().stream().noneMatch(url::isSameEndpoint)) {
        throw given.error(
            " has %s but missing from %s=%s".formatted(url, cluster.label(), text(List.of(self))));
      }
    }
  }

  private List<PeerUrl> listen(Addresses addresses) throws UsageException {
    FlagValue given = flags.get(Flag.LISTEN_PEER_URLS);
    List<PeerUrl> listen;
    try {
      listen = given.names().stream().map(PeerUrl::parse).distinct().toList();
    } catch (IllegalArgumentException e) {
      throw given.malformed();
    }
    if (listen.isEmpty()) {
      throw given.malformed();
    }
    for (PeerUrl url : listen) {
      for (URI client : addresses.listen()) {
        if (url.port() > 0 && new HostPort(url.host(), url.port()).equals(HostPort.find(client))) {
          throw flags.contradiction(
              Flag.LISTEN_PEER_URLS,
              Flag.LISTEN_CLIENT_URLS,
              " must differ: both have " + url.address());
        }
      }
    }
    return listen;
  }

  /**
   * Rejects a member that can't be dialled because its advertised and listen URLs disagree on the
   * use of TLS.
   */
  private void checkSchemes(Member self, List<PeerUrl> listen) throws UsageException {
    for (PeerUrl dialled : self.peerUrls()) {
      if (listen.stream().anyMatch(url -> url.secure() == dialled.secure())) {
        return;
      }
    }
    throw cluster.error(
        " has %s=%s but %s has %s: use TLS for both or for neither"
            .formatted(
                self.name(),
                self.peerUrls().getFirst(),
                flags.get(Flag.LISTEN_PEER_URLS).label(),
                listen.getFirst()));
  }

  private static PeerUrl url(FlagValue given, String text) throws UsageException {
    try {
      PeerUrl url = PeerUrl.parse(text);
      if (url.port() != 0) {
        return url;
      }
    } catch (IllegalArgumentException e) {
      throw given.error(": " + e.getMessage());
    }
    throw given.malformed();
  }

  private RaftConfig.Limits raftLimits(Limits limits) throws UsageException {
    if (limits.requestBytesMax() > REQUEST_BYTES_MAX) {
      throw flags
          .get(Flag.MAX_REQUEST_BYTES)
          .error(" must be at most " + REQUEST_BYTES_MAX + " with " + cluster.label());
    }
    int entry = ENTRY_BYTES_BASE + REQUESTS_PER_ENTRY * limits.requestBytesMax();
    int count = flags.get(Flag.SNAPSHOT_COUNT).count();
    return new RaftConfig.Limits(
        entry,
        RaftConfig.Limits.DEFAULT.pendingMax(),
        Math.max(WAITING_BYTES_MAX, 2L * entry),
        count == 0 ? RaftConfig.Limits.DEFAULT.snapshotEntries() : count,
        flags.get(Flag.SNAPSHOT_CATCHUP_ENTRIES).count(),
        // Ratis loads whole log segments into memory, so a small heap needs smaller segments.
        (int) Memory.chunkBytes(RaftConfig.Limits.DEFAULT.segmentBytes()));
  }
}
