package dev.skep.api.engine;

import dev.skep.api.model.ContainerSpec;
import dev.skep.api.model.ContainerSpec.Mount;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.function.UnaryOperator;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * A template placeholder, such as {@code {{.Task.Slot}}}, in a task's environment, hostname, or
 * mounts. It is expanded on the node that runs the task. The field names are the same as in Swarm.
 * Only field references, {@code index}, and string literals from the Go template language are
 * supported.
 *
 * @param start the offset of the opening braces
 * @param end the offset just after the closing braces
 * @param expression the expression between the braces, without surrounding whitespace
 */
public record Placeholder(int start, int end, String expression) {
  /** The opening delimiter of a placeholder. */
  public static final String OPEN = "{{";

  /** Error message suffix for a placeholder that is not closed. */
  public static final String UNCLOSED = "has no closing \"}}\"";

  /** Error message suffix for a placeholder that refers to a missing label. */
  public static final String NO_SUCH_LABEL = "refers to a label that the service does not have";

  private static final List<String> FIELDS =
      List.of(
          ".Node.Hostname",
          ".Node.ID",
          ".Node.Platform.Architecture",
          ".Node.Platform.OS",
          ".Service.ID",
          ".Service.Name",
          ".Task.ID",
          ".Task.Name",
          ".Task.Slot");

  /** Error message suffix for an unsupported placeholder. It lists the supported placeholders. */
  public static final String UNKNOWN =
      "is not supported; supported placeholders are "
          + String.join(", ", FIELDS)
          + " and index .Service.Labels \"name\"";

  private static final String LABEL_FIELD = ".Service.Labels.";
  private static final Pattern LABEL_INDEX =
      Pattern.compile("index\\s+\\.Service\\.Labels\\s+[\"`]([^\"`]*)[\"`]");
  private static final Pattern LITERAL = Pattern.compile("[\"`]([^\"`]*)[\"`]");

  /** The parsed expression of a placeholder. */
  public sealed interface Expression {
    /**
     * A reference to a task, service, or node field by its Swarm name, for example {@code
     * .Task.Slot}.
     */
    record Field(String name) implements Expression {}

    /**
     * A reference to a label of the task's service.
     *
     * @param name the label key
     * @param required whether the service must have the label; if false, a missing label expands to
     *     an empty string
     */
    record Label(String name, boolean required) implements Expression {}

    /** A string literal. */
    record Literal(String text) implements Expression {}

    /** An expression that is not supported. */
    record Unsupported() implements Expression {}
  }

  /**
   * Parses the placeholder that starts at the given offset, in a single pass. Returns empty if the
   * placeholder is never closed, or if an unmatched brace or quote precedes its closing braces.
   */
  public static Optional<Placeholder> parseAt(String text, int open) {
    int i = open + OPEN.length();
    while (i < text.length() && text.charAt(i) != '}') {
      char character = text.charAt(i);
      if (character == '"' || character == '`') {
        int quote = text.indexOf(character, i + 1);
        if (quote < 0) {
          return Optional.empty();
        }
        i = quote;
      }
      i++;
    }
    return text.startsWith("}}", i)
        ? Optional.of(new Placeholder(open, i + 2, text.substring(open + OPEN.length(), i).strip()))
        : Optional.empty();
  }

  /** Parses the placeholder's expression. */
  public Expression parseExpression() {
    if (FIELDS.contains(expression)) {
      return new Expression.Field(expression);
    }
    Matcher index = LABEL_INDEX.matcher(expression);
    if (index.matches()) {
      return new Expression.Label(index.group(1), false);
    }
    if (expression.startsWith(LABEL_FIELD)) {
      return new Expression.Label(expression.substring(LABEL_FIELD.length()), true);
    }
    Matcher literal = LITERAL.matcher(expression);
    return literal.matches()
        ? new Expression.Literal(literal.group(1))
        : new Expression.Unsupported();
  }

  /**
   * Validates all placeholders in a string. Returns an error message for the first one that cannot
   * be expanded, or empty if all are valid.
   *
   * @param hasLabel tests whether the service has a label with the given key
   */
  public static Optional<String> validate(String text, Predicate<String> hasLabel) {
    int open = text.indexOf(OPEN);
    while (open >= 0) {
      Optional<Placeholder> placeholder = parseAt(text, open);
      if (placeholder.isEmpty()) {
        return Optional.of("a \"{{\" " + UNCLOSED);
      }
      String error =
          switch (placeholder.get().parseExpression()) {
            case Expression.Label(String name, boolean required)
                when required && !hasLabel.test(name) ->
                NO_SUCH_LABEL;
            case Expression.Unsupported _ -> UNKNOWN;
            case Expression.Field _, Expression.Label _, Expression.Literal _ -> "";
          };
      if (!error.isEmpty()) {
        return Optional.of(
            "the placeholder " + OPEN + placeholder.get().expression() + "}} " + error);
      }
      open = text.indexOf(OPEN, placeholder.get().end());
    }
    return Optional.empty();
  }

  /**
   * Replaces every placeholder in a string with a fixed value, so that the surrounding characters
   * can be validated.
   */
  public static String replaceAll(String text, String replacement) {
    return replaceAll(text, _ -> replacement);
  }

  /** Returns a copy of a container in which a function has replaced each possible template. */
  public static ContainerSpec mapTemplates(ContainerSpec container, UnaryOperator<String> mapper) {
    List<String> env =
        container.env().stream()
            .map(variable -> {
              int value = variable.indexOf('=') + 1;
              return value == 0
                  ? variable
                  : variable.substring(0, value) + mapper.apply(variable.substring(value));
            })
            .toList();
    List<Mount> mounts =
        container.mounts().stream()
            .map(mount ->
                mount
                    .withSource(mapper.apply(mount.source()))
                    .withTarget(mapper.apply(mount.target()))
                    .withVolumeLabels(mapValues(mount.volumeLabels(), mapper))
                    .withVolumeOptions(mapValues(mount.volumeOptions(), mapper)))
            .toList();
    return container.toBuilder()
        .env(env)
        .mounts(mounts)
        .hostname(mapper.apply(container.hostname()))
        .build();
  }

  private static Map<String, String> mapValues(
      Map<String, String> values, UnaryOperator<String> mapper) {
    Map<String, String> mapped = new HashMap<>(values);
    mapped.replaceAll((_, value) -> mapper.apply(value));
    return mapped;
  }

  /** Returns whether a string has a placeholder for a field, for example {@code .Task.Slot}. */
  public static boolean usesField(String text, String field) {
    return findAll(text).stream().anyMatch(found -> found.expression().equals(field));
  }

  static List<Placeholder> findAll(String text) {
    List<Placeholder> all = new ArrayList<>();
    for (int open = text.indexOf(OPEN); open >= 0; open = text.indexOf(OPEN, all.getLast().end())) {
      Optional<Placeholder> placeholder = parseAt(text, open);
      if (placeholder.isEmpty()) {
        break;
      }
      all.add(placeholder.get());
    }
    return all;
  }

  static String replaceAll(String text, Function<Placeholder, String> replacement) {
    StringBuilder replaced = new StringBuilder();
    int position = 0;
    for (Placeholder placeholder : findAll(text)) {
      replaced.append(text, position, placeholder.start()).append(replacement.apply(placeholder));
      position = placeholder.end();
    }
    return replaced.append(text, position, text.length()).toString();
  }
}
