package dev.rowan.it.agent;

import java.lang.instrument.Instrumentation;
import java.nio.file.Path;

/** The agent's entry point in the JVM of a server under test. */
public final class Agent {
  private Agent() {}

  /**
   * Redirects clock and disk calls to {@link FaultyCalls} in all classes outside the JDK.
   *
   * @param file the file that contains the {@link FaultSettings}
   */
  public static void premain(String file, Instrumentation instrumentation) {
    FaultyCalls.install(FaultSettings.open(Path.of(file)));
    instrumentation.addTransformer(new Redirection());
  }
}
