package dev.rowan.telemetry.logging;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.LoggerContext;
import ch.qos.logback.classic.spi.Configurator;
import ch.qos.logback.core.spi.ContextAwareBase;

/**
 * Prevents logback from searching for configuration files when Rowan runs as its own process. Such
 * a process logs nothing until {@link Logging} is configured. A program that embeds Rowan keeps its
 * own logging configuration.
 */
public final class InitialLogging extends ContextAwareBase implements Configurator {
  private static volatile boolean claimed;

  /**
   * Declares that this JVM is Rowan's own process. Must be called before the first logger is
   * created.
   */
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
