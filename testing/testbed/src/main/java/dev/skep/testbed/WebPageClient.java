package dev.skep.testbed;

import java.io.IOException;
import java.net.HttpURLConnection;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.util.Optional;

/**
 * A minimal HTTP client for a web page served by a test bed host.
 *
 * @param url the page's URL, such as "http://10.87.0.1:8080/"
 */
public record WebPageClient(String url) {
  private static final int CONNECT_TIMEOUT_MILLIS = 10_000;

  /** Read timeout, long enough for any page on a heavily loaded machine. */
  private static final int READ_TIMEOUT_MILLIS = 60_000;

  /**
   * Returns the page at the given port and path of a host.
   *
   * @param path the URL path, starting with a slash
   */
  public static WebPageClient of(Host host, int port, String path) {
    return new WebPageClient("http://" + host.address() + ":" + port + path);
  }

  /** Returns the page's content, or empty if the request fails. */
  public Optional<String> read() {
    return request("");
  }

  /**
   * Posts a body, such as the form data "a=1&b=2", and returns the response, or empty if the
   * request fails.
   */
  public Optional<String> post(String form) {
    return request(form);
  }

  private Optional<String> request(String form) {
    try {
      var connection = (HttpURLConnection) URI.create(url).toURL().openConnection();
      connection.setConnectTimeout(CONNECT_TIMEOUT_MILLIS);
      connection.setReadTimeout(READ_TIMEOUT_MILLIS);
      if (!form.isEmpty()) {
        connection.setDoOutput(true);
        connection.getOutputStream().write(form.getBytes(StandardCharsets.UTF_8));
      }
      try (var body = connection.getInputStream()) {
        return Optional.of(new String(body.readAllBytes(), StandardCharsets.UTF_8));
      }
    } catch (IOException e) {
      return Optional.empty();
    }
  }
}
