package dev.skep.runner;

import java.util.ArrayList;
import java.util.List;
import java.util.function.Function;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Selects tests by a comma-separated list of terms. A term is {@code CLASS}, {@code
 * CLASS#METHOD+METHOD}, or {@code !CLASS} for an exclusion. Names can contain {@code *}, and a
 * class can have a module as its prefix, as in {@code agent/*IT}.
 */
final class TestPattern {
  /** Matches the name in the declaration of a test method or a test factory. */
  private static final Pattern METHOD = Pattern.compile("(?:void|>) (\\w+)\\(");

  private TestPattern() {}

  /**
   * Returns one job for each selected class.
   *
   * @param sources returns the source code of a class
   * @throws IllegalArgumentException if a name matches nothing, or all classes are excluded
   */
  static List<Job> select(
      String pattern, List<TestClass> tests, Function<TestClass, String> sources, String tags) {
    List<Job> jobs = new ArrayList<>();
    for (String term : pattern.split(",")) {
      String[] parts = term.replaceFirst("^!", "").split("#", 2);
      Pattern name = Pattern.compile("(.*/)?" + regex(parts[0]));
      List<TestClass> matches =
          tests.stream()
              .filter(it -> name.matcher(it.module() + "/" + it.simpleName()).matches())
              .toList();
      if (matches.isEmpty()) {
        throw new IllegalArgumentException("no test class matches '" + parts[0] + "'");
      } else if (term.startsWith("!")) {
        jobs.removeIf(job -> matches.containsAll(job.classes()));
      } else {
        if (parts.length == 2) {
          requireMethods(parts[0], parts[1], matches.stream().map(sources).toList());
        }
        String methods = parts.length == 1 ? ".*" : regex(parts[1]);
        matches.forEach(test -> jobs.add(new Job(List.of(test), tags, methods)));
      }
    }
    if (jobs.isEmpty()) {
      throw new IllegalArgumentException("'" + pattern + "' excludes all classes that it selects");
    }
    return jobs.stream().distinct().toList();
  }

  private static void requireMethods(String classes, String globs, List<String> sources) {
    List<String> names =
        sources.stream()
            .flatMap(code -> METHOD.matcher(code).results())
            .map(it -> it.group(1))
            .toList();
    for (String glob : globs.split("\\+")) {
      if (names.stream().noneMatch(Pattern.compile(regex(glob)).asMatchPredicate())) {
        throw new IllegalArgumentException(
            "no method that " + classes + " declares matches '" + glob + "'");
      }
    }
  }

  private static String regex(String globs) {
    return Stream.of(globs.split("\\+"))
        .map(glob -> Pattern.quote(glob).replace("*", "\\E[^/]*\\Q"))
        .collect(Collectors.joining("|", "(", ")"));
  }
}
