package dev.rowan.api.http;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.Set;
import java.util.TreeSet;
import org.junit.jupiter.api.Test;

class GatewayRoutesTest {
  /** The paths that the contract lists, grouped by prefix. */
  private static final String[] PATHS = {
    "kv/ range put deleterange txn compaction lease/revoke lease/timetolive lease/leases",
    "lease/ grant revoke keepalive timetolive leases",
    "cluster/member/ add remove update list promote",
    "maintenance/ alarm status defragment hash hashkv snapshot transfer-leadership downgrade",
    "auth/ enable disable status authenticate",
    "auth/user/ add get list delete changepw grant revoke",
    "auth/role/ add get list delete grant revoke",
    "lock/ lock unlock",
    "election/ campaign proclaim leader observe resign",
    // These paths are specific to Rowan.
    "history/ range changes manifests resources activity",
    "diagnostics/ status",
  };

  /** Covers the paths of H-5 and the aliases of L-10. RangeStream has no path (KV-20). */
  @Test
  void gatewayPathsMatchTheContract() {
    Set<String> expected = new TreeSet<>(Set.of("/v3/watch"));
    for (String group : PATHS) {
      String[] words = group.split(" ", -1);
      for (int i = 1; i < words.length; i++) {
        expected.add("/v3/" + words[0] + words[i]);
      }
    }

    assertThat(GatewayMethods.BY_PATH.keySet()).containsExactlyInAnyOrderElementsOf(expected);
  }
}
