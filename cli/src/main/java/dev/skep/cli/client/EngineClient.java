package dev.skep.cli.client;

import static java.net.HttpURLConnection.HTTP_BAD_REQUEST;

import dev.skep.api.wire.json.JsonReader;
import dev.skep.api.wire.json.Scalar;
import dev.skep.api.wire.json.Tree;
import java.io.IOException;
import java.io.InputStream;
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
    return send("GET", path, null);
  }

  /** Sends a POST request with a JSON body. */
  public Tree post(String path, Tree body) {
    return send("POST", path, body);
  }

  /** Sends a DELETE request. */
  public void delete(String path) {
    send("DELETE", path, null);
  }

  private Tree send(String method, String path, @Nullable Tree body) {
    return exchange(
        channel -> HttpRequestSender.request(channel, method, path, body),
        response -> {
          String text = response.text();
          return text.isBlank() ? Scalar.NULL_VALUE : JsonReader.read(text);
        });
  }

  /** Reads a response body. */
  @FunctionalInterface
  public interface BodyReader<T> {
    T read(InputStream body) throws IOException;
  }

  /** Sends a POST request and passes the streamed response body to a reader. */
  public <T> T stream(String path, Tree body, BodyReader<T> reader) {
    return exchange(
        channel -> HttpRequestSender.request(channel, "POST", path, body),
        response -> reader.read(response.body()));
  }

  private interface Call {
    HttpResponse send(DaemonChannel channel) throws IOException;
  }

  private interface ResponseReader<T> {
    T read(HttpResponse response) throws IOException;
  }

  private <T> T exchange(Call call, ResponseReader<T> reader) {
    try (DaemonChannel channel = UnixChannel.connect(socket, REQUEST_TIMEOUT)) {
      HttpResponse response = call.send(channel);
      if (response.status() >= HTTP_BAD_REQUEST) {
        String message = JsonReader.read(response.text()).at("message").text();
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
