package dev.skep.server.rest;

import io.vertx.core.MultiMap;
import java.util.List;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * The query parameters of a route that makes changes. Ignoring any other parameter could make a
 * larger change than the client asked for, such as a real restore instead of a test. Names and the
 * values of flags are not case-sensitive.
 *
 * @param flags the parameters that are {@code true} or {@code false}
 * @param values the other parameters, whose values the route checks
 */
record QueryParameters(List<String> flags, List<String> values) {
  /** The flags that every route accepts. They only permit a change, so ignoring them is safe. */
  static final QueryParameters COMMON =
      new QueryParameters(List.of("force", "ignoreBudget"), List.of());

  QueryParameters withFlags(String... names) {
    return new QueryParameters(Stream.concat(flags.stream(), Stream.of(names)).toList(), values);
  }

  QueryParameters withValues(String... names) {
    return new QueryParameters(flags, Stream.concat(values.stream(), Stream.of(names)).toList());
  }

  /**
   * Checks that the route would neither ignore nor misread a parameter. Any parameter can be {@code
   * false}, as a newer client sends it when the feature is not used.
   *
   * @param dryRun how the route accepts a dry run, for the error message
   * @throws ApiException if the check fails
   */
  void check(MultiMap query, DryRunOption dryRun) {
    for (String name : query.names()) {
      List<String> given = query.getAll(name);
      if (contains(values, name) || given.stream().allMatch("false"::equalsIgnoreCase)) {
        continue;
      }
      if (!contains(flags, name)) {
        throw ApiException.invalid(
            "nothing was changed: unknown query parameter '%s'; %s"
                .formatted(name, DryRunOption.isSpelling(name) ? dryRun.advice() : describe()));
      }
      if (!given.stream().allMatch("true"::equalsIgnoreCase)) {
        throw ApiException.invalid(
            "nothing was changed: use either %1$s=true or %1$s=false, and separate parameters with &"
                .formatted(name));
      }
    }
  }

  private String describe() {
    return Stream.concat(values.stream(), flags.stream())
        .collect(Collectors.joining(", ", "this route accepts ", ""));
  }

  private static boolean contains(List<String> names, String name) {
    return names.stream().anyMatch(name::equalsIgnoreCase);
  }
}
