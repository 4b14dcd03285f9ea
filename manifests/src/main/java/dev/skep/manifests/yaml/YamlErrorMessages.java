package dev.skep.manifests.yaml;

import org.jspecify.annotations.Nullable;
import org.snakeyaml.engine.v2.exceptions.MarkedYamlEngineException;

/** Translates YAML parser errors into messages that explain how to fix them. */
final class YamlErrorMessages {
  private YamlErrorMessages() {}

  static String describe(MarkedYamlEngineException error) {
    String problem = firstLine(error.getProblem());
    String context = firstLine(error.getContext());
    if (problem.contains("\\t")) {
      return "tabs cannot be used for indentation; replace them with spaces";
    }
    if (problem.contains("mapping values are not allowed")) {
      return "unexpected ':'; check the indentation, and quote any value that contains ': '";
    }
    if (problem.contains("found unexpected end of stream")) {
      return "unexpected end of file inside a value; a closing quote is missing";
    }
    if (problem.contains("could not find expected ':'")) {
      return "missing ':' after a key; use the format 'key: value'";
    }
    if (problem.contains("but got <stream end>")) {
      return "unexpected end of file; a closing bracket or brace is missing";
    }
    if (context.contains("while scanning an alias")) {
      return "invalid alias; quote a value that starts with '*', such as a cron expression";
    }
    return "invalid YAML: " + problem + (context.isEmpty() ? "" : " (" + context + ")");
  }

  private static String firstLine(@Nullable String text) {
    return text == null ? "" : text.lines().findFirst().orElse("");
  }
}
