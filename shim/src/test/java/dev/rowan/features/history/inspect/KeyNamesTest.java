package dev.rowan.features.history.inspect;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

class KeyNamesTest {
  private static List<KeyNames.Keys> meanings(String text, String namespace) {
    return new KeyNames(text, namespace, KeyNames.REGISTRY).candidateRanges(false);
  }

  @ParameterizedTest
  @CsvSource({
    "deployments/default/web, '', /registry/deployments/default/web",
    "deploy/web, shop, /registry/deployments/shop/web",
    "Deployment/web, shop, /registry/deployments/shop/web",
    "deployments.apps/shop/web, '', /registry/deployments/shop/web",
    "deployment.v1.apps/web, shop, /registry/deployments/shop/web",
    "netpol, shop, /registry/networkpolicies/shop/",
    "ingresses.networking.k8s.io/web, shop, /registry/ingress/shop/web",
    "nodes/one, '', /registry/minions/one",
    "svc/default/web, '', /registry/services/specs/default/web",
    "services.serving.knative.dev/web, shop, /registry/serving.knative.dev/services/shop/web",
    "widgets.example.com/default/a, '', /registry/example.com/widgets/default/a"
  })
  void kubectlStyleNamesResolveToRegistryKeys(String text, String namespace, String key) {
    assertThat(meanings(text, namespace)).extracting(KeyNames.Keys::name).startsWith(text, key);
  }

  @ParameterizedTest
  @ValueSource(strings = {"/tenant1", "tenant1", "/tenant1/"})
  void customEtcdPrefixReplacesRegistryPrefix(String prefix) {
    assertThat(new KeyNames("cm/a", "", prefix).candidateRanges(false))
        .extracting(KeyNames.Keys::name)
        .containsExactly("cm/a", "/tenant1/configmaps/a", "/tenant1/configmaps/default/a");
  }

  @Test
  void nameWithTrailingSlashIsTreatedAsPrefix() {
    assertThat(meanings("/a/", "")).noneMatch(KeyNames.Keys::single).hasSize(1);
    assertThat(meanings("/a", "")).allMatch(KeyNames.Keys::single).hasSize(1);
    assertThat(meanings("", "").getFirst().name()).isEqualTo("/registry/");
  }
}
