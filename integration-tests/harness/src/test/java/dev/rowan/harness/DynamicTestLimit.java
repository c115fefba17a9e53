package dev.rowan.harness;

import static org.junit.jupiter.api.Assertions.assertTimeoutPreemptively;

import java.time.Duration;
import org.junit.jupiter.api.extension.DynamicTestInvocationContext;
import org.junit.jupiter.api.extension.ExtensionContext;
import org.junit.jupiter.api.extension.InvocationInterceptor;

/**
 * Gives dynamic tests the default time limit, which JUnit applies only to methods. JUnit finds this
 * class through {@code META-INF/services}.
 */
public final class DynamicTestLimit implements InvocationInterceptor {
  static final String PARAMETER = "junit.jupiter.execution.timeout.default";

  @Override
  public void interceptDynamicTest(
      Invocation<Void> test, DynamicTestInvocationContext dynamic, ExtensionContext context)
      throws Throwable {
    String limit = context.getConfigurationParameter(PARAMETER).orElse("");
    if (limit.isEmpty()) {
      test.proceed();
    } else {
      assertTimeoutPreemptively(Duration.parse("PT" + limit), () -> test.proceed());
    }
  }
}
