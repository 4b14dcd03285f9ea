package dev.skep.server.daemon;

import dev.skep.testbed.ReservedPorts;
import dev.skep.testbed.process.Command;
import java.io.IOException;
import java.net.URI;
import java.net.URLEncoder;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.StreamSupport;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.json.JsonMapper;

/** A real Prometheus server that listens on the loopback interface. */
final class PrometheusProcess implements AutoCloseable {
  private final HttpClient client = HttpClient.newHttpClient();
  private final URI api;
  private final Process process;

  /** Starts Prometheus without waiting for it to become ready. */
  PrometheusProcess(Path directory, Path config) throws IOException {
    int port = ReservedPorts.reserve();
    this.api = URI.create("http://127.0.0.1:" + port + "/api/v1/");
    this.process =
        new ProcessBuilder(
                Command.find("prometheus").orElseThrow().toString(),
                "--config.file=" + config,
                "--storage.tsdb.path=" + directory.resolve("series"),
                "--web.listen-address=127.0.0.1:" + port)
            .redirectErrorStream(true)
            .redirectOutput(directory.resolve("prometheus.log").toFile())
            .start();
  }

  private JsonNode data(String path) {
    try {
      HttpRequest request = HttpRequest.newBuilder(api.resolve(path)).build();
      String response = client.send(request, HttpResponse.BodyHandlers.ofString()).body();
      return JsonMapper.shared().readTree(response).path("data");
    } catch (IOException | InterruptedException e) {
      throw new IllegalStateException("request to Prometheus failed", e);
    }
  }

  /** Returns the number of series that currently match a query. */
  int countSeries(String query) {
    String encoded = URLEncoder.encode(query, StandardCharsets.UTF_8);
    return data("query?query=" + encoded).path("result").size();
  }

  /** Returns the names of the alerts that are currently firing. */
  List<String> firingAlerts() {
    return StreamSupport.stream(data("alerts").path("alerts").spliterator(), false)
        .filter(alert -> alert.path("state").asString().equals("firing"))
        .map(alert -> alert.path("labels").path("alertname").asString())
        .toList();
  }

  @Override
  public void close() {
    process.destroyForcibly().onExit().join();
  }
}
