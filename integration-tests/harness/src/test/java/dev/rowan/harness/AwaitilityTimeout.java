package dev.rowan.harness;

import java.time.Duration;
import org.awaitility.Awaitility;
import org.junit.platform.launcher.LauncherSession;
import org.junit.platform.launcher.LauncherSessionListener;

/**
 * Sets Awaitility's default timeout. Its own 10 s are too short on a busy machine with a slow disk.
 *
 * <p>JUnit finds this class through {@code META-INF/services}, in each module that has the test-jar
 * of this one on its class path.
 */
public final class AwaitilityTimeout implements LauncherSessionListener {
  static final Duration TIMEOUT = Duration.ofMinutes(1);

  @Override
  public void launcherSessionOpened(LauncherSession session) {
    Awaitility.setDefaultTimeout(TIMEOUT);
  }
}
