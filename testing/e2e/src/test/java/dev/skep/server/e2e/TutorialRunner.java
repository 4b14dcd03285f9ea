package dev.skep.server.e2e;

import static org.assertj.core.api.Assertions.assertThat;

import dev.skep.testbed.Repository;
import dev.skep.testbed.process.ExecResult;
import java.io.IOException;
import java.nio.file.Files;
import java.util.List;
import java.util.Objects;
import java.util.function.Function;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.node.ObjectNode;
import tools.jackson.dataformat.yaml.YAMLMapper;

/**
 * Runs the commands of a documentation page.
 *
 * <p>Each {@code shell} code block runs in bash, unless {@code <!-- not run -->} precedes it. It
 * must succeed, unless a comment such as {@code <!-- exit 1 -->} precedes it. If a {@code text}
 * block follows directly, the output must contain its lines, except for IDs and ages. Three dots
 * mark omitted output.
 *
 * <p>A {@code yaml} block after {@code <!-- merge into FILE -->} is merged into that file in the
 * shell's directory. Mappings are merged by key, and other values are replaced.
 */
final class TutorialRunner {
  private static final Pattern STEP =
      Pattern.compile(
          "(?ms)^(?:<!-- (?:exit (?<code>\\d+)|(?<skip>not run)) -->\\n)?"
              + "```shell\\n(?<commands>.*?)^```\\n(?:\\n```text\\n(?<output>.*?)^```)?"
              + "|^<!-- merge into (?<file>\\S+) -->\\n```yaml\\n(?<yaml>.*?)^```");

  private static final YAMLMapper YAML = new YAMLMapper();

  /** Matches IDs and ages, which differ between runs. */
  private static final Pattern VARIABLE =
      Pattern.compile(
          "\\b([a-z0-9]{12}|[a-z0-9]{25})\\b"
              + "|(\\d+|less than a|about a) (second|minute)s? ago");

  private TutorialRunner() {}

  /**
   * Runs a page, given by its path in the repository, with a shell that merges its output streams.
   */
  static void run(String page, Function<String, ExecResult> shell) throws IOException {
    List<MatchResult> steps =
        STEP.matcher(Files.readString(Repository.resolve(page)))
            .results()
            .filter(step -> step.group("skip") == null)
            .toList();
    assertThat(steps).isNotEmpty();

    for (MatchResult step : steps) {
      if (step.group("file") == null) {
        runStep(shell, step);
      } else {
        mergeIntoFile(shell, step.group("file"), step.group("yaml"));
      }
    }
  }

  private static void mergeIntoFile(Function<String, ExecResult> shell, String file, String yaml) {
    JsonNode current = YAML.readTree(shell.apply("touch %1$s; cat %1$s".formatted(file)).text());
    String merged = YAML.writeValueAsString(merge(current, YAML.readTree(yaml)));
    shell.apply("cat > %s <<'EOF'\n%sEOF".formatted(file, merged)).orThrow();
  }

  private static JsonNode merge(JsonNode current, JsonNode change) {
    if (!(current instanceof ObjectNode mapping) || !change.isObject()) {
      return change;
    }
    change.forEachEntry((key, value) -> mapping.set(key, merge(mapping.path(key), value)));
    return mapping;
  }

  private static void runStep(Function<String, ExecResult> shell, MatchResult step) {
    String commands = step.group("commands");
    ExecResult result = shell.apply(commands);
    String transcript = commands + result.stdout();

    assertThat(result.exitCode())
        .as(transcript)
        .isEqualTo(Integer.parseInt(Objects.requireNonNullElse(step.group("code"), "0")));
    List<String> documented = normalize(Objects.requireNonNullElse(step.group("output"), ""));
    List<String> actual = normalize(result.stdout());
    for (String line : documented) {
      String prefix = line.replaceFirst("\\.{3}$", "");
      assertThat(actual)
          .as("'%s' in the output of %s", line, transcript)
          .anyMatch(
              printed -> line.endsWith("...") ? printed.startsWith(prefix) : printed.equals(line));
    }
  }

  private static List<String> normalize(String output) {
    return output
        .lines()
        .map(line -> VARIABLE.matcher(line).replaceAll("*").strip().replaceAll(" +", " "))
        .filter(line -> !line.isEmpty())
        .toList();
  }
}
