package dev.skep.agent.docker;

import dev.skep.api.tree.JsonWriter;
import dev.skep.api.tree.Tree;
import java.net.URLEncoder;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/**
 * A request of the Docker Engine's API. It names no version, so each engine speaks its newest.
 *
 * @param method of HTTP
 * @param target the path and the query, escaped
 * @param login for a registry, as {@link RegistryCredentials} has it; empty for none
 * @param body JSON; empty for none
 */
record EngineRequest(String method, String target, String login, String body) {
  /** A GET of a path that is not escaped yet. */
  static EngineRequest get(String path) {
    return of("GET", path);
  }

  /** A POST to a path that is not escaped yet. */
  static EngineRequest post(String path) {
    return of("POST", path);
  }

  /** A DELETE of a path that is not escaped yet. */
  static EngineRequest delete(String path) {
    return of("DELETE", path);
  }

  private static EngineRequest of(String method, String path) {
    return new EngineRequest(method, escaped(path), "", "");
  }

  /** A copy with one more parameter in its query, whose value is not escaped yet. */
  EngineRequest with(String name, String value) {
    String parameter = (target.contains("?") ? "&" : "?") + name + "=" + escaped(value);
    return new EngineRequest(method, target + parameter, login, body);
  }

  /** A copy that asks only for what passes all filters, each given by its name and its values. */
  EngineRequest withFilters(Map<String, List<String>> filters) {
    Map<String, Tree> lists = new TreeMap<>();
    filters.forEach((name, values) -> lists.put(name, Tree.ofTexts(values)));
    return with("filters", JsonWriter.compact(Tree.of(lists)));
  }

  EngineRequest withLogin(String header) {
    return new EngineRequest(method, target, header, body);
  }

  EngineRequest withBody(Tree json) {
    return new EngineRequest(method, target, login, JsonWriter.compact(json));
  }

  /** Paths and queries may both have the marks of an image's name (RFC 3986, 3.3 and 3.4). */
  private static String escaped(String text) {
    return URLEncoder.encode(text, StandardCharsets.UTF_8)
        .replace("+", "%20")
        .replace("%2F", "/")
        .replace("%3A", ":")
        .replace("%40", "@");
  }

  /** The method and the target; the rest may have passwords in it. */
  @Override
  public String toString() {
    return method + " " + target;
  }
}
