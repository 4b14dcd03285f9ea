package dev.skep.server.e2e;

import dev.skep.api.wire.json.Tree;
import dev.skep.manifests.tree.Problems;
import dev.skep.manifests.yaml.YamlReader;
import dev.skep.testbed.Repository;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.regex.Pattern;

/**
 * The documented differences between Docker Compose and skep. The file {@code differences.yml}
 * states what the comparison observes for each row of the table in the documentation.
 */
final class ComposeDifferences {
  private static final Path GUIDE = Repository.resolve("docs/guides/migrate-from-compose.md");
  private static final String WARNING = "warning: ";

  /**
   * One expected observation.
   *
   * @param row the first column of the table's row
   * @param pattern matches a difference in the form that {@link #findUnlisted} returns, or a
   *     warning that skep prints
   */
  record Rule(String row, Pattern pattern) {
    boolean isWarning() {
      return pattern.pattern().startsWith(WARNING);
    }
  }

  private final List<Rule> rules = new ArrayList<>();
  private final Set<Rule> matched = new HashSet<>();

  ComposeDifferences() throws IOException {
    String text = Files.readString(ComposeProject.DATA.resolve("differences.yml"));
    Tree file = new YamlReader(new Problems()).read("", text).orElseThrow();
    file.fields()
        .forEach((row, patterns) ->
            patterns.strings().forEach(it -> rules.add(new Rule(row, Pattern.compile(it)))));
  }

  List<Rule> rules() {
    return List.copyOf(rules);
  }

  /** Returns the first column of each row of the table, and whether the row promises a warning. */
  static Map<String, Boolean> documentedRows() throws IOException {
    Map<String, Boolean> rows = new LinkedHashMap<>();
    Files.readAllLines(GUIDE).stream()
        .dropWhile(line -> !line.startsWith("| Topic |"))
        .skip(2)
        .takeWhile(line -> line.startsWith("|"))
        .forEach(line -> rows.put(line.split("\\|")[1].strip(), line.endsWith("| Yes |")));
    return rows;
  }

  /**
   * Compares two observations of a project, and returns the differences that the table does not
   * list, as {@code PROJECT/SERVICE: ASPECT: COMPOSE => SKEP}. A missing value is {@code none}.
   */
  List<String> findUnlisted(String project, Map<String, String> compose, Map<String, String> skep) {
    Set<String> aspects = new TreeSet<>(compose.keySet());
    aspects.addAll(skep.keySet());
    List<String> unlisted = new ArrayList<>();
    for (String aspect : aspects) {
      String expected = compose.getOrDefault(aspect, "none");
      String actual = skep.getOrDefault(aspect, "none");
      String difference = "%s/%s: %s => %s".formatted(project, aspect, expected, actual);
      if (!expected.equals(actual) && !match(difference)) {
        unlisted.add(difference);
      }
    }
    return unlisted;
  }

  /** Records the warnings in the output of {@code skep apply}. */
  void recordWarnings(String output) {
    output
        .lines()
        .filter(line -> line.contains(WARNING))
        .forEach(line -> match(line.substring(line.indexOf(WARNING))));
  }

  private boolean match(String observation) {
    List<Rule> matching =
        rules.stream().filter(rule -> rule.pattern().matcher(observation).matches()).toList();
    matched.addAll(matching);
    return !matching.isEmpty();
  }

  /** Returns the rules that no observation has matched. */
  List<Rule> findStale() {
    return rules.stream().filter(rule -> !matched.contains(rule)).toList();
  }
}
