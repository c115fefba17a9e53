package dev.rowan.harness;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.platform.engine.discovery.DiscoverySelectors.selectClass;

import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.DynamicTest;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestFactory;
import org.junit.platform.launcher.core.LauncherDiscoveryRequestBuilder;
import org.junit.platform.launcher.core.LauncherFactory;
import org.junit.platform.launcher.listeners.SummaryGeneratingListener;

/** Tests that, with the build's settings, a hanging test fails even if it ignores interrupts. */
final class TimeLimitTest {
  private static final CompletableFuture<Void> RELEASED = new CompletableFuture<>();

  @Test
  void hangingTestMethodsAndDynamicTestsTimeOut() {
    var results = new SummaryGeneratingListener();
    try {
      LauncherFactory.create()
          .execute(
              LauncherDiscoveryRequestBuilder.request()
                  .selectors(selectClass(Hanging.class))
                  .configurationParameter(DynamicTestLimit.PARAMETER, "1s")
                  .configurationParameter(
                      "junit.jupiter.execution.timeout.threaddump.enabled", "false")
                  .build(),
              results);
    } finally {
      RELEASED.complete(null);
    }

    assertThat(System.getProperty(DynamicTestLimit.PARAMETER)).isNotEmpty();
    assertThat(results.getSummary().getFailures())
        .hasSize(2)
        .allSatisfy(
            failure -> assertThat(failure.getException()).hasMessageContaining("timed out"));
  }

  static final class Hanging {
    @Test
    void method() {
      RELEASED.join();
    }

    @TestFactory
    DynamicTest factory() {
      return DynamicTest.dynamicTest("dynamic", RELEASED::join);
    }
  }
}
