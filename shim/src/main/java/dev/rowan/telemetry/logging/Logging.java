package dev.rowan.telemetry.logging;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.LoggerContext;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.UnsynchronizedAppenderBase;
import ch.qos.logback.core.filter.Filter;
import ch.qos.logback.core.joran.spi.ConsoleTarget;
import ch.qos.logback.core.spi.AppenderAttachableImpl;
import ch.qos.logback.core.spi.FilterReply;
import dev.rowan.base.etcd.StartException;
import dev.rowan.support.FileErrors;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.List;
import java.util.logging.Handler;
import java.util.logging.LogManager;
import java.util.logging.LogRecord;
import org.slf4j.LoggerFactory;
import org.slf4j.Marker;
import org.slf4j.MarkerFactory;

/**
 * Configures logback programmatically, because reading a configuration file would add 10% to the
 * startup time.
 */
public final class Logging {
  /**
   * Marks the last line that a process logs before it terminates itself. slf4j has no fatal level.
   */
  public static final Marker FATAL = MarkerFactory.getMarker("FATAL");

  private static final List<String> THIRD_PARTIES =
      List.of(
          "io.grpc",
          "io.netty",
          "org.apache.ratis",
          "org.flywaydb",
          "org.jooq",
          "org.mariadb",
          "org.postgresql");

  /**
   * The loggers whose warnings are noise, either because any client can trigger them or because
   * they duplicate other log messages.
   */
  private static final List<String> NOISY_LOGGERS =
      List.of(
          // This logger prints a stack trace for each oversized message.
          "io.grpc.netty.NettyServerStream",
          // This logger prints a stack trace for each client that disconnects while responses are
          // pending.
          "io.grpc.netty.NettyServerHandler",
          // This logger reports each attempt to resolve a name. Rowan logs the failed call itself.
          "io.grpc.internal.ManagedChannelImpl",
          // This logger warns about each connection to a unix socket, because gRPC sets a TCP
          // option on it.
          "io.netty.bootstrap.ServerBootstrap",
          // This logger warns if it finds no MAC address, as in a container without a network.
          // Netty works without one.
          "io.netty.util.internal.MacAddressUtil",
          // This logger reports each lost database connection. Rowan logs the outage itself.
          "com.zaxxer.hikari",
          // This logger warns about database versions that are newer than Flyway recognizes. Rowan
          // checks versions itself.
          "org.flywaydb.core.internal.database.base.Database");

  private static final LoggerContext CONTEXT = (LoggerContext) LoggerFactory.getILoggerFactory();

  private Logging() {}

  public static void configure(LogConfig log) throws StartException {
    CONTEXT.reset();
    Logger root = CONTEXT.getLogger(org.slf4j.Logger.ROOT_LOGGER_NAME);
    root.setLevel(level(log.level()));
    boolean fatalOnly = log.level().compareTo(LogConfig.Level.ERROR) > 0;
    Outputs outputs = new Outputs();
    for (String output : log.outputs()) {
      outputs.appenders.addAppender(appender(output, log.json(), fatalOnly));
    }
    outputs.setContext(CONTEXT);
    outputs.addFilter(new RepeatedWarnings(System::nanoTime));
    outputs.start();
    root.addAppender(outputs);
    for (String name : THIRD_PARTIES) {
      CONTEXT.getLogger(name).setLevel(stricterLevel(root.getLevel(), Level.WARN));
    }
    for (String name : NOISY_LOGGERS) {
      CONTEXT.getLogger(name).setLevel(Level.ERROR);
    }
    bridgeJavaLogging();
  }

  private static Level stricterLevel(Level one, Level other) {
    return one.isGreaterOrEqual(other) ? one : other;
  }

  /** Waits briefly for queued lines. Anything logged afterwards is lost. */
  public static void close() {
    CONTEXT.stop();
  }

  static boolean isFatal(ILoggingEvent event) {
    List<Marker> markers = event.getMarkerList();
    return markers != null && markers.contains(FATAL);
  }

  private static Level level(LogConfig.Level level) {
    return switch (level) {
      case DEBUG -> Level.DEBUG;
      case INFO -> Level.INFO;
      case WARN -> Level.WARN;
      case ERROR, PANIC, FATAL -> Level.ERROR;
    };
  }

  private static LogOutput appender(String output, boolean json, boolean fatalOnly)
      throws StartException {
    OutputStream stream =
        switch (output) {
          case "stderr" -> ConsoleTarget.SystemErr.getStream();
          case "stdout" -> ConsoleTarget.SystemOut.getStream();
          default -> file(output);
        };
    var appender = new LogOutput(stream, new LogLines(json));
    appender.setName(output);
    appender.setContext(CONTEXT);
    if (fatalOnly) {
      appender.addFilter(new FatalOnly());
    }
    appender.start();
    return appender;
  }

  private static OutputStream file(String output) throws StartException {
    try {
      return Files.newOutputStream(
          Path.of(output), StandardOpenOption.CREATE, StandardOpenOption.APPEND);
    } catch (IOException | RuntimeException e) {
      String reason =
          e instanceof IOException failure ? FileErrors.reason(failure) : e.getMessage();
      throw new StartException(
          "--log-outputs: cannot write the log to " + output + ": " + reason, e);
    }
  }

  /**
   * Forwards the output of java.util.logging, which gRPC and the PostgreSQL driver use, to logback.
   */
  private static void bridgeJavaLogging() {
    LogManager.getLogManager().reset();
    java.util.logging.Logger root = java.util.logging.Logger.getLogger("");
    root.setLevel(java.util.logging.Level.WARNING);
    root.addHandler(new JavaLoggingHandler());
  }

  /** Passes each event to all outputs, so that one filter applies to all of them. */
  private static final class Outputs extends UnsynchronizedAppenderBase<ILoggingEvent> {
    final AppenderAttachableImpl<ILoggingEvent> appenders = new AppenderAttachableImpl<>();

    @Override
    protected void append(ILoggingEvent event) {
      appenders.appendLoopOnAppenders(event);
    }

    @Override
    public void stop() {
      appenders.detachAndStopAllAppenders();
      super.stop();
    }
  }

  private static final class FatalOnly extends Filter<ILoggingEvent> {
    @Override
    public FilterReply decide(ILoggingEvent event) {
      return isFatal(event) ? FilterReply.NEUTRAL : FilterReply.DENY;
    }
  }

  private static final class JavaLoggingHandler extends Handler {
    @Override
    public void publish(LogRecord record) {
      String name = record.getLoggerName();
      org.slf4j.Logger logger = CONTEXT.getLogger(name == null || name.isEmpty() ? "jul" : name);
      boolean severe = record.getLevel().intValue() >= java.util.logging.Level.SEVERE.intValue();
      logger
          .atLevel(severe ? org.slf4j.event.Level.ERROR : org.slf4j.event.Level.WARN)
          .setCause(record.getThrown())
          .log(String.valueOf(record.getMessage()));
    }

    @Override
    public void flush() {
      // There is nothing to do, because the appenders flush after each line.
    }

    @Override
    public void close() {
      // The appenders are closed by Logging.close().
    }
  }
}
