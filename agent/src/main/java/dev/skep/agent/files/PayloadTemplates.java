package dev.skep.agent.files;

import dev.skep.agent.runtime.RuntimeFailure;
import dev.skep.api.Bytes;
import dev.skep.api.model.ContainerSpec;
import dev.skep.api.model.ContainerSpec.FileReference;
import dev.skep.api.model.Node;
import dev.skep.api.wire.agent.AssignedTask;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * Expands templated secrets and configs for one task.
 *
 * <p>In addition to the placeholders that are allowed in a task's environment, templates support
 * three Swarm functions. {@code env "NAME"} returns one of the task's environment variables. {@code
 * secret "FILE"} and {@code config "FILE"} return the content of another secret or config of the
 * task, identified by its target name in the container. Included content is not expanded, so
 * templates cannot be circular.
 */
final class PayloadTemplates {
  private final ContainerSpec container;
  private final PlaceholderExpander placeholders;
  private final Map<String, Bytes> contents;

  /**
   * Creates an expander for a task.
   *
   * @param contents the task's secret and config data, keyed by digest
   */
  PayloadTemplates(AssignedTask task, Node.Description host, Map<String, Bytes> contents)
      throws RuntimeFailure.Rejected {
    this.placeholders = new PlaceholderExpander(task, host);
    this.container = placeholders.expand(task.spec().container());
    this.contents = contents;
  }

  /** Returns the content of a file, expanded if the file is a template. */
  Bytes expand(FileReference file, String description, Bytes content)
      throws RuntimeFailure.Rejected {
    if (!file.isTemplate()) {
      return content;
    }
    String text = new String(content.toArray(), StandardCharsets.UTF_8);
    return Bytes.utf8(placeholders.expandPayload(text, description, this::call));
  }

  private Optional<String> call(String function, String argument)
      throws PlaceholderExpander.UnknownTargetException {
    return switch (function) {
      case "env" -> Optional.of(variable(argument));
      case "secret" -> Optional.of(file("secret", container.secrets(), argument));
      case "config" -> Optional.of(file("config", container.configs(), argument));
      default -> Optional.empty();
    };
  }

  /**
   * Returns the value of an environment variable or, as in Swarm, an empty string if the task does
   * not set it.
   */
  private String variable(String name) {
    return container.env().stream()
        .filter(variable -> variable.startsWith(name + "="))
        .map(variable -> variable.substring(name.length() + 1))
        .findFirst()
        .orElse("");
  }

  private String file(String kind, List<FileReference> files, String target)
      throws PlaceholderExpander.UnknownTargetException {
    for (FileReference file : files) {
      Bytes content = contents.get(file.digest());
      if (file.target().equals(target) && content != null) {
        return new String(content.toArray(), StandardCharsets.UTF_8);
      }
    }
    throw new PlaceholderExpander.UnknownTargetException(kind);
  }
}
