package dev.rowan.harness;

import java.time.Duration;
import org.awaitility.Awaitility;
import org.junit.platform.launcher.LauncherSession;
import org.junit.platform.launcher.LauncherSessionListener;

/**
 * Raises Awaitility's default timeout, because the built-in 10 s is too short on a busy machine
 * with a slow disk.
 *
 * <p>JUnit finds this class through {@code META-INF/services} in every module that has this
 * module's test JAR on its class path.
 */
public final class AwaitilityTimeout implements LauncherSessionListener {
  static final Duration TIMEOUT = Duration.ofMinutes(1);

  @Override
  public void launcherSessionOpened(LauncherSession session) {
    Awaitility.setDefaultTimeout(TIMEOUT);
  }
}
