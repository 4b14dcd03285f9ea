package dev.skep.server.rest;

import io.vertx.core.MultiMap;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * The query parameters of a route that makes changes. Ignoring any other parameter could make a
 * larger change than the client asked for, such as a real restore instead of a test. Names and the
 * values of flags are not case-sensitive.
 *
 * @param types the type of each parameter, by its name
 */
record QueryParameters(Map<String, Type> types) {
  /**
   * The parameters that every route accepts. They only permit a change, so ignoring them is safe.
   */
  static final QueryParameters COMMON =
      new QueryParameters(Map.of())
          .with(Type.FLAG, "force", "ignoreBudget")
          .with(Type.LIST, "abandonVolume");

  /** More than any route needs, and fewer than the 1,024 after which Vert.x drops the rest. */
  private static final int MAX_COUNT = 100;

  /** The values that a parameter can have. */
  enum Type {
    /** Either {@code true} or {@code false}. */
    FLAG,
    /** One value, which the route checks. */
    VALUE,
    /** One value for each time that the parameter is repeated. */
    LIST
  }

  QueryParameters with(Type type, String... names) {
    Map<String, Type> all = new TreeMap<>(String.CASE_INSENSITIVE_ORDER);
    all.putAll(types);
    List.of(names).forEach(name -> all.put(name, type));
    return new QueryParameters(Collections.unmodifiableMap(all));
  }

  /**
   * Checks that the route would neither ignore nor misread a parameter. Any parameter can be {@code
   * false}, as a newer client sends it when the feature is not used.
   *
   * @param dryRun how the route accepts a dry run, for the error message
   * @throws ApiException if the check fails
   */
  void check(MultiMap query, DryRunOption dryRun) {
    if (query.entries().size() > MAX_COUNT) {
      throw rejected("use at most %d query parameters".formatted(MAX_COUNT));
    }
    for (String name : query.names()) {
      List<String> values = query.getAll(name);
      if (values.stream().allMatch("false"::equalsIgnoreCase)) {
        continue;
      }
      @Nullable Type type = types.get(name);
      if (type == null) {
        String advice =
            DryRunOption.isSpelling(name)
                ? dryRun.advice()
                : "this route accepts " + String.join(", ", types.keySet());
        throw rejected("unknown query parameter '%s'; %s".formatted(name, advice));
      }
      if (type != Type.LIST && values.stream().distinct().count() > 1) {
        throw rejected("specify the query parameter '%s' only once".formatted(name));
      }
      if (type == Type.FLAG && !values.getFirst().equalsIgnoreCase("true")) {
        throw rejected(
            "use either %1$s=true or %1$s=false, and separate parameters with &".formatted(name));
      }
    }
  }

  private static ApiException rejected(String problem) {
    return ApiException.invalid("nothing was changed: " + problem);
  }
}
