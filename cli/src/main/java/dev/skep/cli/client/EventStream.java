package dev.skep.cli.client;

import dev.skep.api.wire.json.JsonReader;
import dev.skep.api.wire.json.Tree;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStream;
import java.io.InputStreamReader;
import java.nio.charset.StandardCharsets;
import java.util.Optional;

/**
 * Reads server-sent events ({@code text/event-stream} in the HTML standard). Supports only the
 * subset that the daemon sends: one data line per event, and comments as keep-alives.
 */
public final class EventStream implements AutoCloseable {
  private final InputStream body;
  private final BufferedReader lines;
  private final String startRevision;

  EventStream(HttpResponse response) {
    this.body = response.body();
    this.lines = new BufferedReader(new InputStreamReader(body, StandardCharsets.UTF_8));
    this.startRevision = response.headers().getOrDefault("skep-revision", "");
  }

  /**
   * Returns the revision after which the watch starts. A client resumes from this revision if it
   * has not received an event yet.
   */
  public Optional<Long> startRevision() {
    return startRevision.matches("\\d{1,18}")
        ? Optional.of(Long.valueOf(startRevision))
        : Optional.empty();
  }

  /**
   * A server-sent event.
   *
   * @param id the ID from which a watch can resume; empty if the event has none
   * @param event the event type; {@code message} if the event has none
   * @param data the JSON payload
   */
  public record Event(String id, String event, Tree data) {}

  /**
   * Waits for the next event.
   *
   * @return the event, or empty if the daemon ended the stream
   * @throws DaemonException if the connection fails or times out
   */
  public Optional<Event> next() {
    String id = "";
    String type = "message";
    StringBuilder data = new StringBuilder();
    try {
      for (String line = lines.readLine(); line != null; line = lines.readLine()) {
        if (line.isEmpty() && !data.isEmpty()) {
          return Optional.of(new Event(id, type, JsonReader.read(data.toString())));
        }
        int colon = line.indexOf(':');
        String value = colon < 0 ? "" : line.substring(colon + 1).strip();
        switch (colon < 0 ? line : line.substring(0, colon)) {
          case "id" -> id = value;
          case "event" -> type = value;
          case "data" -> data.append(value);
          default -> {
            // Ignore comments and unknown fields.
          }
        }
      }
      return Optional.empty();
    } catch (IOException e) {
      throw DaemonException.unreachable("watch interrupted: " + e.getMessage());
    }
  }

  @Override
  public void close() {
    try {
      body.close();
    } catch (IOException e) {
      throw DaemonException.unreachable("failed to close the watch: " + e.getMessage());
    }
  }
}
