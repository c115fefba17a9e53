package dev.rowan.it.linearizability;

import com.google.protobuf.ByteString;
import dev.rowan.it.Client;
import dev.rowan.it.conformance.Requests;
import dev.rowan.proto.etcdserverpb.LeaseTimeToLiveRequest;
import dev.rowan.proto.etcdserverpb.LeaseTimeToLiveResponse;
import dev.rowan.proto.mvccpb.KeyValue;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.stream.Collectors;

/** Checks that every instance reports the right keys for each lease at the end of a run. */
final class FinalLeaseCheck {
  /**
   * The maximum number of leases to check. A run grants thousands, so only the most recent ones are
   * checked.
   */
  private static final int CHECKED_MAX = 50;

  private FinalLeaseCheck() {}

  /**
   * Asks every instance for the keys of each lease, and returns any violations. No client may write
   * during the check.
   */
  static List<String> check(Subject subject, Leases leases) {
    List<String> findings = new ArrayList<>();
    List<Long> all = leases.all();
    for (Instance instance : subject.instances()) {
      try (Client client = instance.client()) {
        List<KeyValue> kvs = client.kv().range(Requests.all().build()).getKvsList();
        for (long id : all.subList(Math.max(0, all.size() - CHECKED_MAX), all.size())) {
          Set<ByteString> attached =
              kvs.stream()
                  .filter(kv -> kv.getLease() == id)
                  .map(KeyValue::getKey)
                  .collect(Collectors.toSet());
          LeaseTimeToLiveRequest request =
              LeaseTimeToLiveRequest.newBuilder().setID(id).setKeys(true).build();
          LeaseTimeToLiveResponse response = client.lease().leaseTimeToLive(request);
          if (!attached.equals(new HashSet<>(response.getKeysList()))) {
            findings.add(
                "%s reports lease %s as {%s}; expected keys %s"
                    .formatted(instance, id, Operation.text(response), attached));
          }
        }
      }
    }
    return findings;
  }
}
