package dev.skep.server.daemon;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.LoggerContext;
import ch.qos.logback.classic.PatternLayout;
import ch.qos.logback.classic.spi.Configurator;
import ch.qos.logback.classic.spi.ConfiguratorRank;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.classic.spi.ThrowableProxyUtil;
import ch.qos.logback.core.ConsoleAppender;
import ch.qos.logback.core.encoder.LayoutWrappingEncoder;
import ch.qos.logback.core.spi.ContextAwareBase;
import dev.skep.api.value.ControlCharacters;
import java.util.Map;
import org.slf4j.Logger;

/**
 * Configures the daemon log: one line per event on standard error, with the time, level, logger,
 * message and {@code key="value"} pairs.
 *
 * <p>Logback discovers this class through the service loader. It replaces a {@code logback.xml}
 * file, which would require an XML parser and keep about 500 more classes in memory. If a Logback
 * configuration file or test configuration file exists, it takes precedence.
 */
@ConfiguratorRank(LoggingConfigurator.RANK)
public final class LoggingConfigurator extends ContextAwareBase implements Configurator {
  /**
   * The configurator's priority, which is below Logback's configuration file lookup (0) and above
   * its fallback configuration (-10).
   */
  static final int RANK = -5;

  private static final String PATTERN =
      "%d{yyyy-MM-dd'T'HH:mm:ss.SSSXXX, UTC} %-5level %logger{0}: %msg %kvp%nopex";

  private static final Map<String, Level> LEVELS =
      Map.of(
          Logger.ROOT_LOGGER_NAME,
          Level.WARN,
          "dev.skep",
          Level.INFO,
          // At lower levels, this logger reports every idle connection that it closes.
          "io.vertx.core.http",
          Level.ERROR,
          // At debug level, docker-java logs environment variables and registry credentials.
          "com.github.dockerjava",
          Level.WARN,
          // The mail client logs the server's replies, which can repeat the password.
          "io.vertx.ext.mail",
          Level.OFF,
          // Policy errors are already returned to the policy's author, so logging them adds
          // nothing.
          "com.networknt",
          Level.OFF);

  /** Called by Logback's service loader. */
  public LoggingConfigurator() {}

  @Override
  public ExecutionStatus configure(LoggerContext loggers) {
    EscapingLayout layout = new EscapingLayout();
    layout.setContext(loggers);
    layout.setPattern(PATTERN);
    layout.start();
    LayoutWrappingEncoder<ILoggingEvent> encoder = new LayoutWrappingEncoder<>();
    encoder.setContext(loggers);
    encoder.setLayout(layout);
    encoder.start();
    ConsoleAppender<ILoggingEvent> appender = new ConsoleAppender<>();
    appender.setContext(loggers);
    appender.setName("STDERR");
    appender.setTarget("System.err");
    appender.setEncoder(encoder);
    appender.start();
    LEVELS.forEach((name, level) -> loggers.getLogger(name).setLevel(level));
    loggers.getLogger(Logger.ROOT_LOGGER_NAME).addAppender(appender);
    return ExecutionStatus.DO_NOT_INVOKE_NEXT_IF_ANY;
  }

  /**
   * Escapes control characters and indents stack traces, so that only the start of an event is at
   * the start of a line. Messages and exceptions can quote users, nodes and the Docker Engine.
   */
  private static final class EscapingLayout extends PatternLayout {
    @Override
    public String doLayout(ILoggingEvent event) {
      String line = ControlCharacters.escape(super.doLayout(event)) + "\n";
      return event.getThrowableProxy() == null
          ? line
          : line
              + ControlCharacters.escapeText(ThrowableProxyUtil.asString(event.getThrowableProxy()))
                  .indent(2);
    }
  }
}
