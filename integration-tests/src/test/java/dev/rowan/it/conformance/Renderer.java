package dev.rowan.it.conformance;

import com.google.protobuf.ByteString;
import com.google.protobuf.Descriptors.EnumValueDescriptor;
import com.google.protobuf.Descriptors.FieldDescriptor;
import com.google.protobuf.Message;
import dev.rowan.proto.etcdserverpb.LeaseLeasesResponse;
import dev.rowan.proto.etcdserverpb.LeaseStatus;
import dev.rowan.proto.etcdserverpb.LeaseTimeToLiveResponse;
import dev.rowan.proto.etcdserverpb.StatusResponse;
import io.grpc.Status;
import java.util.Collection;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.zip.CRC32C;

/**
 * Renders responses as text. Not thread-safe. Masks only the values that differ between any two
 * servers:
 *
 * <ul>
 *   <li>the cluster id, the member id, the term and tokens (the text still shows whether each is
 *       set);
 *   <li>lease ids that the server chose (#1, #2 … in order of appearance);
 *   <li>the remaining TTL of a lease.
 * </ul>
 *
 * <p>Revisions are relative to r, the store's revision at the start of the case. The first change
 * is r+1.
 */
final class Renderer {
  /**
   * Revisions below this threshold are rendered as plain numbers, because they can't be
   * distinguished from other numbers in a request.
   */
  static final int RELATIVE_MIN = 1000;

  /**
   * The maximum distance between a case's start revision and the revisions that it uses, in each
   * direction.
   */
  private static final int BEFORE_MAX = 100;

  private static final int AFTER_MAX = 100_000;
  private static final int BYTES_IN_FULL_MAX = 64;

  /**
   * A lease is considered newly granted if its remaining TTL is within this many seconds of the
   * granted TTL. This applies even to a remaining TTL of 0, which a live lease reports during its
   * last second.
   */
  private static final int FRESH_LEASE_SECONDS = 20;

  private static final FieldDescriptor LEASE_ID =
      LeaseStatus.getDescriptor().findFieldByNumber(LeaseStatus.ID_FIELD_NUMBER);

  private static final Set<String> MASKED =
      Set.of(
          "etcdserverpb.ResponseHeader.cluster_id",
          "etcdserverpb.ResponseHeader.member_id",
          "etcdserverpb.ResponseHeader.raft_term",
          "etcdserverpb.AuthenticateResponse.token");

  private static final Set<String> LEASE_IDS =
      Set.of(
          "mvccpb.KeyValue.lease",
          "etcdserverpb.PutRequest.lease",
          "etcdserverpb.Compare.lease",
          "etcdserverpb.LeaseGrantResponse.ID",
          "etcdserverpb.LeaseRevokeRequest.ID",
          "etcdserverpb.LeaseKeepAliveRequest.ID",
          "etcdserverpb.LeaseKeepAliveResponse.ID",
          "etcdserverpb.LeaseTimeToLiveRequest.ID",
          "etcdserverpb.LeaseTimeToLiveResponse.ID",
          "etcdserverpb.LeaseStatus.ID",
          "v3lockpb.LockRequest.lease",
          "v3electionpb.CampaignRequest.lease",
          "v3electionpb.LeaderKey.lease");

  private static final Set<String> REVISIONS =
      Set.of(
          "mvccpb.KeyValue.create_revision",
          "mvccpb.KeyValue.mod_revision",
          "etcdserverpb.ResponseHeader.revision",
          "etcdserverpb.RangeRequest.revision",
          "etcdserverpb.RangeRequest.min_mod_revision",
          "etcdserverpb.RangeRequest.max_mod_revision",
          "etcdserverpb.RangeRequest.min_create_revision",
          "etcdserverpb.RangeRequest.max_create_revision",
          "etcdserverpb.Compare.create_revision",
          "etcdserverpb.Compare.mod_revision",
          "etcdserverpb.CompactionRequest.revision",
          "etcdserverpb.WatchCreateRequest.start_revision",
          "etcdserverpb.WatchResponse.compact_revision",
          "etcdserverpb.HashKVRequest.revision",
          "etcdserverpb.HashKVResponse.compact_revision",
          "etcdserverpb.HashKVResponse.hash_revision",
          "v3electionpb.LeaderKey.rev");

  private static final String AUTH_REVISION = "etcdserverpb.AuthStatusResponse.authRevision";

  private final Map<Long, String> chosenLeases = new HashMap<>();
  private final long revision;
  private final long authRevision;

  /**
   * Creates a renderer for one case.
   *
   * @param revision the store's revision at the start of the case
   * @param authRevision the revision of users and roles at the start of the case
   */
  Renderer(long revision, long authRevision) {
    this.revision = revision;
    this.authRevision = authRevision;
  }

  /**
   * Registers a lease id that the server chose, so that it is rendered as a sequence number (#1, #2
   * …) from then on.
   */
  void maskLease(long leaseId) {
    chosenLeases.putIfAbsent(leaseId, "#" + (chosenLeases.size() + 1));
  }

  String text(Message message) {
    return message.getDescriptorForType().getName() + body(normalized(message));
  }

  String text(Status status) {
    return "error " + status.getCode() + " \"" + status.getDescription() + "\"";
  }

  static String text(ByteString bytes) {
    if (bytes.size() > BYTES_IN_FULL_MAX) {
      CRC32C sum = new CRC32C();
      sum.update(bytes.asReadOnlyByteBuffer());
      return "%d bytes, crc %08x".formatted(bytes.size(), sum.getValue());
    }
    StringBuilder text = new StringBuilder("\"");
    for (byte b : bytes.toByteArray()) {
      boolean plain = b >= ' ' && b <= '~' && b != '"' && b != '\\';
      text.append(plain ? String.valueOf((char) b) : "\\x%02x".formatted(b));
    }
    return text.append('"').toString();
  }

  /** Normalizes the details of a message that the compatibility contract leaves unspecified. */
  private Message normalized(Message message) {
    if (message instanceof LeaseTimeToLiveResponse ttl) {
      List<ByteString> keys =
          ttl.getKeysList().stream()
              .sorted(ByteString.unsignedLexicographicalComparator())
              .toList();
      LeaseTimeToLiveResponse.Builder sorted = ttl.toBuilder().clearKeys().addAllKeys(keys);
      long granted = ttl.getGrantedTTL();
      // The tolerance grows with the TTL, because the random request sequences use very long leases
      // and may run for minutes on a busy machine.
      boolean fresh =
          ttl.getTTL() >= 0
              && ttl.getTTL() < granted
              && granted - ttl.getTTL() <= Math.max(FRESH_LEASE_SECONDS, granted / 200);
      return fresh ? sorted.setTTL(granted - 1).build() : sorted.build();
    }
    if (message instanceof LeaseLeasesResponse list) {
      List<LeaseStatus> sorted =
          list.getLeasesList().stream()
              .sorted(Comparator.comparing(lease -> value(LEASE_ID, lease.getID())))
              .toList();
      return list.toBuilder().clearLeases().addAllLeases(sorted).build();
    }
    if (message instanceof StatusResponse) {
      throw new IllegalArgumentException(
          "a StatusResponse can't be compared as text; check its fields");
    }
    return message;
  }

  private String body(Message message) {
    String fields =
        message.getAllFields().entrySet().stream()
            .map(field -> field(field.getKey(), field.getValue()))
            .collect(Collectors.joining(" "));
    boolean known = message.getUnknownFields().asMap().isEmpty();
    return "{" + fields + (known ? "" : " UNKNOWN FIELDS " + message.getUnknownFields()) + "}";
  }

  private String field(FieldDescriptor field, Object value) {
    if (value instanceof Collection<?> values) {
      return values.stream()
          .map(one -> field.getName() + value(field, one))
          .collect(Collectors.joining(" "));
    }
    return field.getName() + value(field, value);
  }

  private String value(FieldDescriptor field, Object value) {
    if (MASKED.contains(field.getFullName())) {
      return "";
    }
    if (value instanceof Message message) {
      return body(message);
    }
    if (value instanceof ByteString bytes) {
      return ":" + text(bytes);
    }
    if (value instanceof EnumValueDescriptor constant) {
      return ":" + (constant.getIndex() < 0 ? constant.getNumber() : constant.getName());
    }
    if (LEASE_IDS.contains(field.getFullName()) && value instanceof Long leaseId) {
      return ":" + chosenLeases.getOrDefault(leaseId, value.toString());
    }
    if (value instanceof Long number && REVISIONS.contains(field.getFullName())) {
      return ":" + relative(number);
    }
    if (value instanceof Long number && field.getFullName().equals(AUTH_REVISION)) {
      return ":a+" + (number - authRevision);
    }
    return ":" + value;
  }

  private String relative(long number) {
    long after = number - revision;
    boolean relative = revision >= RELATIVE_MIN && after >= -BEFORE_MAX && after <= AFTER_MAX;
    return relative ? "r%+d".formatted(after) : Long.toString(number);
  }
}
