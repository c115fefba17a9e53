package dev.rowan.harness;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.Test;

final class AwaitilityTimeoutTest {
  @Test
  void awaitWithoutExplicitTimeoutUsesLongerDefault() {
    AtomicLong leftMillis = new AtomicLong();

    await()
        .conditionEvaluationListener(condition -> leftMillis.set(condition.getRemainingTimeInMS()))
        .until(() -> true);

    assertThat(leftMillis.get())
        .isBetween(AwaitilityTimeout.TIMEOUT.toMillis() / 2, AwaitilityTimeout.TIMEOUT.toMillis());
  }
}
