package dev.rowan.telemetry.logging;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.LoggerContext;
import ch.qos.logback.classic.spi.Configurator;
import ch.qos.logback.core.spi.ContextAwareBase;

/**
 * Keeps logback from searching for configuration files in Rowan's own process. Until {@link
 * Logging} is configured, nothing is logged there. A program that embeds Rowan keeps its own
 * configuration.
 */
public final class InitialLogging extends ContextAwareBase implements Configurator {
  private static volatile boolean claimed;

  /** Declares this JVM to be Rowan's process. Called before the first logger is made. */
  public static void claim() {
    claimed = true;
  }

  @Override
  public ExecutionStatus configure(LoggerContext context) {
    if (!claimed) {
      return ExecutionStatus.INVOKE_NEXT_IF_ANY;
    }
    context.getLogger(org.slf4j.Logger.ROOT_LOGGER_NAME).setLevel(Level.WARN);
    return ExecutionStatus.DO_NOT_INVOKE_NEXT_IF_ANY;
  }
}
