package dev.skep.server.daemon;

import static org.assertj.core.api.Assertions.assertThat;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.LoggerContext;
import ch.qos.logback.classic.spi.Configurator;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.classic.spi.LoggingEvent;
import ch.qos.logback.core.ConsoleAppender;
import io.vertx.ext.mail.impl.MailClientImpl;
import java.nio.charset.StandardCharsets;
import java.time.Instant;
import java.util.List;
import java.util.ServiceLoader;
import org.junit.jupiter.api.Test;
import org.slf4j.Logger;
import org.slf4j.event.KeyValuePair;

class LoggingConfiguratorTest {
  private final LoggerContext loggers = new LoggerContext();

  @Test
  void isDiscoverableThroughServiceLoader() {
    assertThat(ServiceLoader.load(Configurator.class))
        .anyMatch(found -> found instanceof LoggingConfigurator);
  }

  @Test
  void formatsEventAsOneLineWithTrailingKeyValuePairs() {
    new LoggingConfigurator().configure(loggers);
    LoggingEvent event =
        new LoggingEvent(
            "", loggers.getLogger("dev.skep.Some"), Level.INFO, "is {}", null, new Object[] {"up"});
    event.setInstant(Instant.parse("2026-01-02T03:04:05.006Z"));
    event.setKeyValuePairs(List.of(new KeyValuePair("node", "a")));

    assertThat(new String(console().getEncoder().encode(event), StandardCharsets.UTF_8))
        .isEqualTo("2026-01-02T03:04:05.006Z INFO  Some: is up node=\"a\"\n");
  }

  @Test
  void librariesLogOnlyWarningsAndErrors() {
    new LoggingConfigurator().configure(loggers);

    assertThat(loggers.getLogger("dev.skep.server").isInfoEnabled()).isTrue();
    assertThat(loggers.getLogger("io.netty").isInfoEnabled()).isFalse();
    assertThat(loggers.getLogger("io.netty").isWarnEnabled()).isTrue();
  }

  @Test
  void mailClientCannotLogTheRepliesOfAServer() {
    new LoggingConfigurator().configure(loggers);

    assertThat(loggers.getLogger(MailClientImpl.class).isErrorEnabled()).isFalse();
  }

  private ConsoleAppender<ILoggingEvent> console() {
    return (ConsoleAppender<ILoggingEvent>)
        loggers.getLogger(Logger.ROOT_LOGGER_NAME).getAppender("STDERR");
  }

  @Test
  void quotedTextCannotStartALine() {
    new LoggingConfigurator().configure(loggers);
    LoggingEvent event =
        new LoggingEvent(
            "",
            loggers.getLogger("dev.skep.Some"),
            Level.WARN,
            "is {}",
            new IllegalStateException("c\u0007\nd"),
            new Object[] {"a\nb"});

    List<String> lines =
        new String(console().getEncoder().encode(event), StandardCharsets.UTF_8).lines().toList();

    assertThat(lines.getFirst()).contains("is a\\nb");
    assertThat(lines.get(1)).endsWith("IllegalStateException: c\\u0007");
    assertThat(lines.subList(1, lines.size())).allMatch(line -> line.startsWith("  "));
  }
}
