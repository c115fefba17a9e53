package dev.rowan.store.model;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import java.util.HashSet;
import java.util.Set;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class ResourceNameTest {
  @ParameterizedTest
  @CsvSource({
    "/registry/pods/default/web-1, /registry/pods/, default/",
    "/registry/example.com/widgets/default/a, /registry/example.com/widgets/, default/",
    "/registry/services/specs/default/web, /registry/services/specs/, default/",
    "/registry/namespaces/default, /registry/namespaces/, ''",
    "/registry/ranges, /registry/, ''",
    "/apisix/routes/1, /apisix/, routes/",
    "service/db/leader, service/, db/",
    "greeting, '', ''"
  })
  void resourceIsDerivedFromLeadingPathElements(String key, String resource, String part) {
    ByteString bytes = ByteString.copyFromUtf8(key);
    int length = ResourceName.length(bytes);

    assertThat(key.substring(0, length)).isEqualTo(resource);
    assertThat(key.substring(length, ResourceName.partLength(bytes, length))).isEqualTo(part);
  }

  @Test
  void keysAreCountedPerResourceOncePrefixLimitIsReached() {
    Set<ByteString> known = new HashSet<>();

    assertThat(counted("/registry/pods/a/1", known)).isEqualTo("/registry/pods/a/");
    assertThat(counted("/registry/pods/b/1", known)).isEqualTo("/registry/pods/");
    assertThat(counted("/registry/secrets/a/1", known)).isEqualTo("/registry/secrets/");
    assertThat(counted("/registry/pods/a/2", known)).isEqualTo("/registry/pods/a/");
    for (int i = 0; i < ResourceName.EXTRA_RESOURCES_MAX; i++) {
      counted(i + "/a", known);
    }
    assertThat(counted("other/a", known)).isEmpty();
    assertThat(counted("/registry/secrets/b/1", known)).isEqualTo("/registry/secrets/");
  }

  /**
   * Returns the prefix under which a key is counted, and adds that prefix to {@code known}. At most
   * one namespace gets its own prefix; other keys are counted under their resource.
   */
  private static String counted(String key, Set<ByteString> known) {
    ByteString counted = ResourceName.countingPrefix(ByteString.copyFromUtf8(key), known, 1);
    known.add(counted);
    return counted.toStringUtf8();
  }
}
