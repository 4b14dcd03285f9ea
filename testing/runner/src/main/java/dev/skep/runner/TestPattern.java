package dev.skep.runner;

import java.util.ArrayList;
import java.util.List;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Selects tests by a comma-separated list of terms. A term is {@code CLASS}, {@code
 * CLASS#METHOD+METHOD}, or {@code !CLASS} for an exclusion. Names can contain {@code *}, and a
 * class can have a module as its prefix, as in {@code agent/*IT}.
 */
final class TestPattern {
  private TestPattern() {}

  /**
   * Returns one job for each selected class.
   *
   * @throws IllegalArgumentException if a term matches no class
   */
  static List<Job> select(String pattern, List<TestClass> tests, String tags) {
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
        String methods = parts.length == 1 ? ".*" : regex(parts[1]);
        matches.forEach(test -> jobs.add(new Job(List.of(test), tags, methods)));
      }
    }
    return jobs.stream().distinct().toList();
  }

  private static String regex(String globs) {
    return Stream.of(globs.split("\\+"))
        .map(glob -> Pattern.quote(glob).replace("*", "\\E[^/]*\\Q"))
        .collect(Collectors.joining("|", "(", ")"));
  }
}
