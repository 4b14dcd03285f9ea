package dev.skep.cli.client;

import static java.net.HttpURLConnection.HTTP_BAD_REQUEST;

import dev.skep.api.wire.docker.ApiVersion;
import dev.skep.api.wire.docker.ApiVersionRange;
import dev.skep.api.wire.json.Tree;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.file.Path;
import java.time.Duration;
import org.jspecify.annotations.Nullable;

/**
 * Client for a Docker Engine on its Unix socket. Requests use the newest API version whose Swarm
 * objects skep can read, or the closest one that the engine accepts. All methods throw {@link
 * DaemonException} on failure.
 */
public final class EngineClient {
  private static final Duration REQUEST_TIMEOUT = Duration.ofSeconds(60);

  private final Path socket;
  private @Nullable String versionPrefix;

  public EngineClient(Path socket) {
    this.socket = socket;
  }

  /** Sends a GET request and returns the JSON response. */
  public Tree get(String path) {
    return send("GET", path, null, HttpResponse::json);
  }

  /** Sends a POST request with a JSON body. */
  public Tree post(String path, Tree body) {
    return send("POST", path, body, HttpResponse::json);
  }

  /** Sends a DELETE request. */
  public void delete(String path) {
    send("DELETE", path, null, HttpResponse::json);
  }

  /** Sends a POST request and returns the standard output from its multiplexed response. */
  public byte[] readStdout(String path, Tree body) {
    return send(
        "POST",
        path,
        body,
        response -> {
          ByteArrayOutputStream stdout = new ByteArrayOutputStream();
          StreamDemultiplexer.copy(response.body(), stdout, OutputStream.nullOutputStream());
          return stdout.toByteArray();
        });
  }

  private interface ResponseReader<T> {
    T read(HttpResponse response) throws IOException;
  }

  private <T> T send(String method, String path, @Nullable Tree body, ResponseReader<T> reader) {
    if (versionPrefix == null) {
      versionPrefix =
          ApiVersionRange.of(exchange("GET", "/version", null, HttpResponse::json))
              .map(range -> range.negotiate(ApiVersion.MAX_SUPPORTED).prefix())
              .orElse("");
    }
    return exchange(method, versionPrefix + path, body, reader);
  }

  private <T> T exchange(
      String method, String path, @Nullable Tree body, ResponseReader<T> reader) {
    try (DaemonChannel channel =
        UnixChannel.connect(socket, "the Docker Engine", REQUEST_TIMEOUT)) {
      HttpResponse response = HttpRequestSender.request(channel, method, path, body);
      if (response.status() >= HTTP_BAD_REQUEST) {
        String message = response.json().at("message").text();
        throw DaemonException.rejected(
            "the Docker Engine at " + socket + " returned an error: " + message);
      }
      return reader.read(response);
    } catch (IOException | IllegalArgumentException | UnsupportedOperationException e) {
      throw DaemonException.unreachable(
          "cannot query the Docker Engine at "
              + socket
              + ": "
              + e.getMessage()
              + "; specify its socket with --engine");
    }
  }
}
