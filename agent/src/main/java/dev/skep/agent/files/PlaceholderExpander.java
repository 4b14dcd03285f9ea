package dev.skep.agent.files;

import dev.skep.agent.runtime.RuntimeFailure;
import dev.skep.api.engine.Placeholder;
import dev.skep.api.engine.Placeholder.Expression;
import dev.skep.api.engine.PlaceholderContext;
import dev.skep.api.model.ContainerSpec;
import dev.skep.api.model.ContainerSpec.Mount;
import dev.skep.api.model.Node;
import dev.skep.api.model.TaskSpec;
import dev.skep.api.validation.rules.TemplateRules;
import dev.skep.api.validation.rules.Violation;
import dev.skep.api.value.Strings;
import dev.skep.api.wire.agent.AssignedTask;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Supplier;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Expands the {@link Placeholder}s in a task's environment, hostname and mounts. Unknown
 * placeholders are rejected.
 */
public final class PlaceholderExpander {
  private static final Pattern CALL = Pattern.compile("(\\w+)\\s+[\"`]([^\"`]*)[\"`]");

  /**
   * Maximum length of an expanded template, in characters. Expansion can multiply the size of the
   * input, and this limit is far above the size of any secret or config.
   */
  private static final int MAX_CHARACTERS = 4 * 1024 * 1024;

  private final PlaceholderContext context;

  /**
   * A string that may contain placeholders.
   *
   * @param location identifies the string in error messages
   * @param isPayload whether the string is secret or config data. Error messages are stored in the
   *     cluster state, so for such data they give only the placeholder's position and never its
   *     text.
   */
  private record Template(String text, String location, boolean isPayload) {
    /** Maximum number of placeholder characters to include in an error message. */
    private static final int MAX_QUOTED_LENGTH = 256;

    /**
     * Returns the error for an invalid placeholder.
     *
     * @param offset the offset of the placeholder
     * @param quoted the placeholder's text, which is omitted for secret and config data
     * @param reason the problem, which must not quote the placeholder
     */
    RuntimeFailure.Rejected error(int offset, String quoted, String reason) {
      if (isPayload) {
        String before = text.substring(0, offset);
        long line = 1 + before.chars().filter(character -> character == '\n').count();
        int column = offset - before.lastIndexOf('\n');
        return new RuntimeFailure.Rejected(
            location + ", line " + line + ", column " + column + ": the placeholder " + reason);
      }
      return new RuntimeFailure.Rejected(
          location + ": " + Strings.truncate(quoted, MAX_QUOTED_LENGTH + 1) + " " + reason);
    }

    RuntimeFailure.Rejected error(Placeholder placeholder, String reason) {
      return error(placeholder.start(), "{{" + placeholder.expression() + "}}", reason);
    }
  }

  /** The functions that a template can call, such as {@code env "NAME"}. */
  interface Functions {
    /** An empty set of functions. */
    Functions NONE = (name, argument) -> Optional.empty();

    /**
     * Returns the result of a function call, or empty if the function does not exist.
     *
     * @throws UnknownTargetException if the call references a file that the task does not have
     */
    Optional<String> call(String name, String argument) throws UnknownTargetException;
  }

  /** Thrown when a placeholder references a secret or config that the task does not have. */
  static final class UnknownTargetException extends Exception {
    /** Creates an exception for the given kind of file, {@code secret} or {@code config}. */
    UnknownTargetException(String kind) {
      super(
          "references a "
              + kind
              + " target not found in the service; add a "
              + kind
              + " with that target");
    }
  }

  public PlaceholderExpander(AssignedTask task, Node.Description host) {
    context = task.placeholders(host);
  }

  /**
   * Returns the task's container with all placeholders expanded.
   *
   * @throws RuntimeFailure.Rejected if a value would be invalid as a literal
   */
  public ContainerSpec expandAndValidate(TaskSpec task) throws RuntimeFailure.Rejected {
    ContainerSpec expanded = expand(task.container());
    // Admission has already checked the real values of a container without templates.
    List<Violation> violations =
        expanded.equals(task.container())
            ? List.of()
            : TemplateRules.checkExpanded(task.withContainer(expanded));
    if (!violations.isEmpty()) {
      throw new RuntimeFailure.Rejected(
          "after template expansion, " + violations.getFirst().manifestMessage());
    }
    return expanded;
  }

  /** Returns a copy of the container spec with all placeholders expanded. */
  public ContainerSpec expand(ContainerSpec container) throws RuntimeFailure.Rejected {
    List<String> env = new ArrayList<>();
    for (String variable : container.env()) {
      int equals = variable.indexOf('=');
      env.add(
          equals < 0
              ? variable
              : variable.substring(0, equals + 1)
                  + expand(variable.substring(equals + 1), "env " + variable.substring(0, equals)));
    }
    List<Mount> mounts = new ArrayList<>();
    for (Mount mount : container.mounts()) {
      mounts.add(expand(mount));
    }
    return container.toBuilder()
        .env(env)
        .mounts(mounts)
        .hostname(expand(container.hostname(), "hostname"))
        .build();
  }

  private Mount expand(Mount mount) throws RuntimeFailure.Rejected {
    String location = "mount " + mount.target();
    return mount
        .withSource(expand(mount.source(), location))
        .withTarget(expand(mount.target(), location))
        .withVolumeLabels(expand(mount.volumeLabels(), location))
        .withVolumeOptions(expand(mount.volumeOptions(), location));
  }

  private Map<String, String> expand(Map<String, String> values, String location)
      throws RuntimeFailure.Rejected {
    Map<String, String> expanded = new HashMap<>();
    for (Map.Entry<String, String> entry : values.entrySet()) {
      expanded.put(entry.getKey(), expand(entry.getValue(), location));
    }
    return expanded;
  }

  private String expand(String text, String location) throws RuntimeFailure.Rejected {
    return expand(new Template(text, location, false), Functions.NONE);
  }

  /**
   * Returns secret or config data with all placeholders expanded.
   *
   * @param location identifies the file in error messages, which never quote the data
   * @param functions the functions that the template can call
   */
  String expandPayload(String text, String location, Functions functions)
      throws RuntimeFailure.Rejected {
    return expand(new Template(text, location, true), functions);
  }

  private String expand(Template template, Functions functions) throws RuntimeFailure.Rejected {
    String text = template.text();
    int open = text.indexOf(Placeholder.OPEN);
    if (open < 0) {
      return text;
    }
    StringBuilder expanded = new StringBuilder();
    int position = 0;
    while (open >= 0) {
      Placeholder placeholder =
          Placeholder.parseAt(text, open).orElseThrow(unclosed(template, open));
      expanded.append(text, position, open).append(value(template, placeholder, functions));
      if (expanded.length() > MAX_CHARACTERS) {
        throw new RuntimeFailure.Rejected(
            "%s exceeds %s characters after template expansion"
                .formatted(template.location(), MAX_CHARACTERS));
      }
      position = placeholder.end();
      open = text.indexOf(Placeholder.OPEN, position);
    }
    return expanded.append(text, position, text.length()).toString();
  }

  private static Supplier<RuntimeFailure.Rejected> unclosed(Template template, int open) {
    return () -> template.error(open, "a \"{{\"", Placeholder.UNCLOSED);
  }

  private String value(Template template, Placeholder placeholder, Functions functions)
      throws RuntimeFailure.Rejected {
    Optional<String> fieldValue = context.value(placeholder);
    Optional<String> value =
        fieldValue.isPresent() ? fieldValue : callFunction(template, placeholder, functions);
    return value.orElseThrow(() ->
        template.error(
            placeholder,
            placeholder.parseExpression() instanceof Expression.Label
                ? Placeholder.NO_SUCH_LABEL
                : Placeholder.UNKNOWN));
  }

  private static Optional<String> callFunction(
      Template template, Placeholder placeholder, Functions functions)
      throws RuntimeFailure.Rejected {
    Matcher call = CALL.matcher(placeholder.expression());
    try {
      return call.matches() ? functions.call(call.group(1), call.group(2)) : Optional.empty();
    } catch (UnknownTargetException e) {
      throw template.error(placeholder, String.valueOf(e.getMessage()));
    }
  }
}
