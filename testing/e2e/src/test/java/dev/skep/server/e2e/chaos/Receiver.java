package dev.skep.server.e2e.chaos;

import com.sun.net.httpserver.HttpExchange;
import com.sun.net.httpserver.HttpServer;
import dev.skep.server.e2e.chaos.Event.Heartbeat;
import dev.skep.server.e2e.chaos.Event.Message;
import dev.skep.server.e2e.chaos.Event.ResolutionWait;
import dev.skep.testbed.process.Wait;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.HttpURLConnection;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.time.Instant;
import java.util.Locale;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.json.JsonMapper;

/** Records the cluster's alerts and heartbeats. No partition separates it from a node. */
final class Receiver implements AutoCloseable {
  /** skep delays the recovery message of a flapping problem by up to five minutes. */
  private static final Duration RESOLUTION_TIMEOUT = Duration.ofMinutes(6);

  private final Recorder recorder;
  private final HttpServer server;

  /** Listens on a free port of an IPv4 address. */
  Receiver(String address, Recorder recorder) {
    this.recorder = recorder;
    try {
      server = HttpServer.create(new InetSocketAddress(address, 0), 0);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
    server.createContext("/alerts", this::receiveMessage);
    server.createContext("/heartbeat", this::receiveHeartbeat);
    // A sender that loses its power during a request must not block its successor.
    server.setExecutor(Thread::startVirtualThread);
    server.start();
  }

  String url() {
    return "http://%s:%d"
        .formatted(server.getAddress().getHostString(), server.getAddress().getPort());
  }

  /** Waits until every alert has its recovery message. {@link AlertCheck} reports a timeout. */
  void awaitResolutions() {
    Instant start = Instant.now();
    recorder.note("waiting for open alerts to be resolved");
    var _ =
        Wait.until(
            RESOLUTION_TIMEOUT,
            () ->
                Alert.in(recorder.history()).stream().allMatch(Alert::isResolved)
                    || ChaosCluster.retryLater());
    recorder.add(new ResolutionWait(start, Instant.now()));
  }

  private void receiveMessage(HttpExchange exchange) throws IOException {
    try (exchange) {
      JsonNode body = JsonMapper.shared().readTree(exchange.getRequestBody().readAllBytes());
      Message message =
          new Message(
              Instant.now(),
              body.required("id").asString(),
              Message.Type.valueOf(body.required("status").asString().toUpperCase(Locale.ROOT)),
              body.required("objects")
                  .valueStream()
                  .map(it -> it.required("kind").asString() + " " + it.required("name").asString())
                  .toList(),
              body.required("text").asString());
      recorder.add(message);
      recorder.note(message.describe());
      exchange.sendResponseHeaders(HttpURLConnection.HTTP_NO_CONTENT, -1);
    }
  }

  private void receiveHeartbeat(HttpExchange exchange) throws IOException {
    try (exchange) {
      recorder.add(new Heartbeat(Instant.now()));
      exchange.sendResponseHeaders(HttpURLConnection.HTTP_NO_CONTENT, -1);
    }
  }

  @Override
  public void close() {
    server.stop(0);
  }
}
