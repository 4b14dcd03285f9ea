package dev.skep.server.dockerapi.replay;

import dev.skep.api.wire.json.JsonReader;
import dev.skep.api.wire.json.Mapping;
import dev.skep.api.wire.json.Scalar;
import dev.skep.api.wire.json.Tree;
import java.net.URLDecoder;
import java.nio.charset.StandardCharsets;
import java.util.Base64;
import java.util.Set;

/**
 * A Docker API request and its response.
 *
 * @param path the request path, including the API version and the query
 * @param body the response body: a string if it is not JSON, and empty if there was none
 */
record Exchange(String method, String path, int status, Tree body) {
  /**
   * API collections whose next path segment is an object name or ID, unless it is an action such as
   * {@code create}.
   */
  private static final Set<String> COLLECTIONS =
      Set.of("services", "nodes", "tasks", "secrets", "configs", "networks", "containers");

  private static final Set<String> ACTIONS = Set.of("create", "json", "prune");

  static Exchange fromCapture(Mapping exchange) {
    return new Exchange(
        exchange.text("method"),
        exchange.text("path"),
        (int) exchange.at("status").number(),
        body(exchange.at("resp_body")));
  }

  /** Decodes a captured body. Binary bodies are stored in base64. */
  private static Tree body(Tree captured) {
    String base64 = captured.at("base64").text();
    return base64.isEmpty()
        ? captured
        : Tree.of(new String(Base64.getDecoder().decode(base64), StandardCharsets.UTF_8));
  }

  /** Creates an exchange from a response body as it was received. */
  static Exchange fromResponse(String method, String path, int status, String body) {
    return new Exchange(method, path, status, json(body));
  }

  /** Parses a response body. Event streams contain one JSON object per line. */
  private static Tree json(String body) {
    try {
      return body.isBlank()
          ? Scalar.NULL_VALUE
          : body.strip().contains("}\n{")
              ? Tree.of(body.strip().lines().map(JsonReader::read).toList())
              : JsonReader.read(body);
    } catch (IllegalArgumentException e) {
      return Tree.of(body);
    }
  }

  /**
   * Returns the method and the route, without the API version, the query or the object reference.
   */
  String route() {
    String[] parts = path.replaceFirst("\\?.*", "").replaceFirst("^/v[0-9.]+", "").split("/");
    if (parts.length > 2 && COLLECTIONS.contains(parts[1]) && !ACTIONS.contains(parts[2])) {
      parts[2] = "{ref}";
    }
    return method + " " + String.join("/", parts);
  }

  /** Returns a one-line summary of the request and the response status. */
  String summary() {
    return method + " " + URLDecoder.decode(path, StandardCharsets.UTF_8) + " -> " + status;
  }
}
