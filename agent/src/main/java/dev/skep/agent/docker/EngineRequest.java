package dev.skep.agent.docker;

import dev.skep.api.wire.json.JsonWriter;
import dev.skep.api.wire.json.Tree;
import java.net.URLEncoder;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/**
 * A Docker Engine API request. The path has no version prefix, so each engine uses its latest API
 * version.
 *
 * @param method the HTTP method
 * @param target the URL-encoded path and query
 * @param registryAuth the registry credentials, as a header value, or an empty string for none
 * @param body the JSON body, or an empty string for none
 */
record EngineRequest(String method, String target, String registryAuth, String body) {
  /** Returns a GET request for the given unencoded path. */
  static EngineRequest get(String path) {
    return of("GET", path);
  }

  /** Returns a POST request for the given unencoded path. */
  static EngineRequest post(String path) {
    return of("POST", path);
  }

  /** Returns a DELETE request for the given unencoded path. */
  static EngineRequest delete(String path) {
    return of("DELETE", path);
  }

  private static EngineRequest of(String method, String path) {
    return new EngineRequest(method, encode(path), "", "");
  }

  /** Returns a copy with an additional query parameter. The value must not be URL-encoded yet. */
  EngineRequest withParameter(String name, String value) {
    String parameter = (target.contains("?") ? "&" : "?") + name + "=" + encode(value);
    return new EngineRequest(method, target + parameter, registryAuth, body);
  }

  /**
   * Returns a copy with a {@code filters} query parameter, built from filter names and their
   * values.
   */
  EngineRequest withFilters(Map<String, List<String>> filters) {
    Map<String, Tree> lists = new TreeMap<>();
    filters.forEach((name, values) -> lists.put(name, Tree.ofStrings(values)));
    return withParameter("filters", JsonWriter.compact(Tree.of(lists)));
  }

  EngineRequest withRegistryAuth(String header) {
    return new EngineRequest(method, target, header, body);
  }

  EngineRequest withBody(Tree json) {
    return new EngineRequest(method, target, registryAuth, JsonWriter.compact(json));
  }

  /**
   * URL-encodes a string, except for the separators in image names, which are valid in both paths
   * and queries (RFC 3986, sections 3.3 and 3.4).
   */
  private static String encode(String text) {
    return URLEncoder.encode(text, StandardCharsets.UTF_8)
        .replace("+", "%20")
        .replace("%2F", "/")
        .replace("%3A", ":")
        .replace("%40", "@");
  }

  /** Returns only the method and the target, because the other fields may contain passwords. */
  @Override
  public String toString() {
    return method + " " + target;
  }
}
