package dev.skep.server.dockerapi.replay;

import dev.skep.api.wire.json.JsonReader;
import dev.skep.api.wire.json.JsonWriter;
import dev.skep.api.wire.json.Mapping;
import dev.skep.api.wire.json.Tree;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Comparator;
import java.util.List;
import java.util.stream.Stream;

/**
 * A recording of a CLI command or a raw HTTP request, together with the response of a real engine.
 *
 * @param host the number of the host that received the command
 * @param command the command line, starting with {@code docker}; empty for a raw request
 * @param exitCode the exit code, or -1 if the command was killed because it did not exit
 * @param seconds the duration of the command in seconds
 * @param exchanges the HTTP requests and responses between the client and the engine
 * @param request the method, path, content type and body of a raw request; blank for a command
 */
record Capture(
    String name,
    double time,
    int host,
    List<String> command,
    String stdin,
    int exitCode,
    double seconds,
    String stdout,
    String stderr,
    List<Exchange> exchanges,
    Request request) {
  /** An HTTP request that is sent directly, without the CLI. */
  record Request(String method, String path, String contentType, String body) {}

  static final Path DIRECTORY = Path.of("src", "test", "data", "engine-captures");

  /** Reads all captures, in the order in which they were recorded. */
  static List<Capture> readAll() throws IOException {
    try (Stream<Path> files = Files.list(DIRECTORY)) {
      return files
          .filter(file -> file.toString().endsWith(".json"))
          .map(Capture::read)
          .sorted(Comparator.comparingDouble(Capture::time))
          .toList();
    }
  }

  private static Capture read(Path file) {
    Mapping json;
    try {
      json = (Mapping) JsonReader.read(Files.readString(file));
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
    List<Mapping> exchanges = json.mappings("exchanges");
    Mapping first = exchanges.isEmpty() ? Mapping.empty(json.position()) : exchanges.getFirst();
    return new Capture(
        json.text("name"),
        exchanges.isEmpty() ? 0 : Double.parseDouble(first.text("t")),
        host(json.text("engine")),
        command(json),
        json.text("stdin"),
        json.text("exit").isEmpty() ? -1 : (int) json.at("exit").number(),
        json.text("seconds").isEmpty() ? 0 : Double.parseDouble(json.text("seconds")),
        json.text("stdout"),
        json.text("stderr"),
        exchanges.stream().map(Exchange::fromCapture).toList(),
        request(first));
  }

  /**
   * Parses the recorded command, which is stored either as a list of arguments or as an unquoted
   * command line. Everything after {@code sh -c} is a single argument.
   */
  private static List<String> command(Mapping json) {
    String line = json.text("cli").strip();
    int script = line.indexOf("sh -c ") + 6;
    if (line.isEmpty()) {
      return json.at("cli").strings();
    }
    if (script < 6) {
      return List.of(line.split(" +"));
    }
    return Stream.concat(
            Stream.of(line.substring(0, script).strip().split(" +")),
            Stream.of(line.substring(script)))
        .toList();
  }

  /**
   * Parses a host number, which is written as {@code 2}, or as {@code s2} if an intermediary was in
   * front of the engine.
   */
  private static int host(String engine) {
    return engine.isEmpty() ? 1 : Integer.parseInt(engine.replace("s", ""));
  }

  private static Request request(Mapping exchange) {
    Tree body = exchange.at("req_body");
    boolean hasEmptyBody =
        exchange.mappingOrEmpty("req_headers").text("Content-Length").equals("0");
    return new Request(
        exchange.text("method"),
        exchange.text("path"),
        exchange.mappingOrEmpty("req_headers").text("Content-Type"),
        body.isNull() || hasEmptyBody ? "" : JsonWriter.compact(body));
  }

  /** Returns whether this capture is a raw HTTP request rather than a CLI command. */
  boolean isRawRequest() {
    return name.startsWith("raw");
  }
}
