package dev.rowan.base.etcd;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import dev.rowan.proto.rowanpb.KeyFilter;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class KeySelectionTest {
  @Test
  void emptyFilterMatchesEveryKey() {
    assertThat(passing("", "", "a", "/registry/pods/default/a")).hasSize(2);
  }

  @Test
  void substringFilterMatchesOnlyKeysThatContainIt() {
    assertThat(passing("web", "", "web", "/a/web-1", "/web/b", "/a/we", "eb")).hasSize(3);
  }

  @Test
  void namespaceFilterMatchesNamespaceAndItsObjects() {
    assertThat(
            passing(
                "",
                "shop",
                "/registry/namespaces/shop",
                "/registry/pods/shop/web-1",
                "/registry/services/specs/shop/web",
                "/registry/example.com/orders/shop/7",
                "/blue/registry/pods/shop/a"))
        .hasSize(5);
  }

  @Test
  void namespaceFilterRejectsKeysThatMerelyContainTheName() {
    assertThat(
            passing(
                "",
                "shop",
                "/registry/namespaces/shop-2",
                "/registry/namespaces/my-shop",
                "/registry/namespaces/other/shop",
                "/registry/pods/myshop/a",
                "/registry/pods/shop-2/a",
                "/registry/pods/other/shop",
                "/registry/shop/a",
                "/registry/example.com/shop/cluster-wide",
                "shop",
                "/",
                ""))
        .isEmpty();
  }

  @Test
  void keyMustMatchBothSubstringAndNamespace() {
    assertThat(passing("web", "shop", "/registry/pods/shop/web", "/registry/pods/shop/db"))
        .containsExactly("/registry/pods/shop/web");
  }

  private static Stream<String> passing(String containing, String namespace, String... keys) {
    KeySelection filter =
        new KeySelection(
            KeyFilter.newBuilder()
                .setContaining(ByteString.copyFromUtf8(containing))
                .setNamespace(namespace)
                .build());
    List<String> passed =
        Stream.of(keys)
            .filter(key -> filter.matches(key.getBytes(StandardCharsets.UTF_8)))
            .toList();
    assertThat(passed).allMatch(key -> key.contains(filter.requiredSubstring().toStringUtf8()));
    return passed.stream();
  }

  @ParameterizedTest
  @CsvSource({
    "/a/Web, wEB, true",
    "/a/web, WEB, true",
    "/a/[, {, false",
    "/a/we, web, false",
    "/a/Ünï, ünï, true",
    "/a/ünï, ÜNÏ, true",
    "/a/uni, ünï, false",
    "/noise/web, web, false"
  })
  void filterCanIgnoreCaseAndExcludePrefixes(String key, String text, boolean passes) {
    KeySelection filter =
        new KeySelection(
            KeyFilter.newBuilder()
                .setContaining(ByteString.copyFromUtf8(text))
                .setIgnoreCase(true)
                .addWithoutPrefixes(ByteString.copyFromUtf8("/noise/"))
                .build());

    assertThat(filter.matches(key.getBytes(StandardCharsets.UTF_8))).isEqualTo(passes);
    assertThat(filter.requiredSubstring()).isEmpty();
  }
}
