package dev.skep.cli.client;

import static java.net.HttpURLConnection.HTTP_BAD_REQUEST;

import dev.skep.api.wire.json.Tree;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.file.Path;
import java.time.Duration;
import org.jspecify.annotations.Nullable;

/**
 * Client for a Docker Engine on its Unix socket. Requests are unversioned, so the engine uses its
 * latest API version. All methods throw {@link DaemonException} on failure.
 */
public final class EngineClient {
  private static final Duration REQUEST_TIMEOUT = Duration.ofSeconds(60);

  private final Path socket;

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
