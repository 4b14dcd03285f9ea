package dev.skep.server.cluster.membership.lifecycle;

import static org.assertj.core.api.Assertions.assertThat;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.read.ListAppender;
import dev.skep.server.cluster.dispatcher.HostPort;
import dev.skep.server.cluster.membership.enrollment.EnrollmentProtocol;
import dev.skep.server.cluster.membership.manager.HandshakeLimitingTransport;
import dev.skep.server.httpclient.BufferedResponse;
import dev.skep.store.atomix.transport.RejectionLogger;
import io.vertx.core.Vertx;
import io.vertx.core.buffer.Buffer;
import io.vertx.core.http.HttpClientAgent;
import io.vertx.core.http.HttpClientOptions;
import io.vertx.core.http.HttpMethod;
import io.vertx.core.http.RequestOptions;
import java.io.IOException;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.slf4j.LoggerFactory;

/**
 * Tests how a manager handles clients that connect to its ports without a certificate or a token.
 */
class UnauthenticatedClientsIT {
  private static final int ATTEMPTS = 40;

  private final RejectionLogger rejections = RejectionLogger.create();
  private final Vertx vertx =
      Vertx.builder().withTransport(new HandshakeLimitingTransport(rejections)).build();
  private final ListAppender<ILoggingEvent> log = new ListAppender<>();
  private final Logger rootLogger = (Logger) LoggerFactory.getLogger(Logger.ROOT_LOGGER_NAME);
  private final Logger rejectionLog = (Logger) LoggerFactory.getLogger(RejectionLogger.class);
  private final TestNode manager;

  UnauthenticatedClientsIT(@TempDir Path files) throws IOException {
    this.manager = TestNode.start(vertx, rejections, files.resolve("a"));
  }

  @BeforeEach
  void captureLog() {
    manager.init();
    rejectionLog.setLevel(Level.INFO);
    log.start();
    rootLogger.addAppender(log);
  }

  @AfterEach
  void close() {
    rootLogger.detachAppender(log);
    rejectionLog.setLevel(null);
    manager.close();
    vertx.close().await();
  }

  @Test
  void incompleteEnrollmentRequestReturns400WithMissingField() {
    assertThat(enroll("{}")).startsWith("400 ").contains("token is missing");
    assertThat(enroll("null")).startsWith("400 ").contains("expected an object");
    assertThat(enroll("")).startsWith("400 ");
    assertThat(enroll("{\"token\": \"x\", \"signingRequest\": \"x\", \"address\": \"x\"}"))
        .startsWith("400 ")
        .contains("manager is missing");
  }

  @Test
  void rejectedConnectionsLogAtMostOneLinePerSecond() throws IOException {
    long start = System.nanoTime();
    for (int i = 0; i < ATTEMPTS; i++) {
      enroll("{}");
      for (HostPort port : List.of(manager.listen, manager.raft)) {
        sendGarbage(port);
      }
    }
    Awaitility.await().atMost(Duration.ofSeconds(60)).until(() -> !loggedLines().isEmpty());

    long seconds = Duration.ofNanos(System.nanoTime() - start).toSeconds();
    assertThat(loggedLines())
        .hasSizeLessThanOrEqualTo((int) seconds + 1)
        .allSatisfy(line -> assertThat(line).startsWith("Rejected "));
  }

  /** Returns the logged warnings and rejections, excluding the manager's startup messages. */
  private List<String> loggedLines() {
    return List.copyOf(log.list).stream()
        // An overloaded machine can stall an event loop, regardless of the rejected connections.
        .filter(line -> !line.getLoggerName().endsWith("BlockedThreadChecker"))
        .filter(line ->
            line.getLevel().isGreaterOrEqual(Level.WARN)
                || line.getLoggerName().equals(rejectionLog.getName()))
        .map(ILoggingEvent::getFormattedMessage)
        .toList();
  }

  private String enroll(String body) {
    HttpClientAgent client =
        vertx.createHttpClient(
            new HttpClientOptions().setSsl(true).setTrustAll(true).setVerifyHost(false));
    try {
      RequestOptions options =
          new RequestOptions()
              .setMethod(HttpMethod.POST)
              .setPort(manager.listen.port())
              .setHost(manager.listen.host())
              .setURI(EnrollmentProtocol.ENROLL_PATH);
      return BufferedResponse.send(vertx, client, options, Buffer.buffer(body))
          .map(reply -> reply.status() + " " + reply.body())
          .await();
    } finally {
      client.close();
    }
  }

  private static void sendGarbage(HostPort port) throws IOException {
    try (Socket socket = new Socket(port.host(), port.port())) {
      socket.getOutputStream().write("x".repeat(4_000).getBytes(StandardCharsets.US_ASCII));
      socket.getInputStream().read();
    } catch (java.net.SocketException e) {
      assertThat(e).as("connection closed before all data was read").hasMessageContaining("reset");
    }
  }
}
