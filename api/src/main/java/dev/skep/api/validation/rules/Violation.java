package dev.skep.api.validation.rules;

import java.util.List;

/**
 * A violation of a validation rule by one field of an object.
 *
 * @param path the field's path in the model, for example {@code task.container.mounts[1].target};
 *     list and map entries are identified by index or by name
 * @param rule the violated rule
 * @param values the format arguments for the rule's messages
 * @param conflictingPath the path of the earlier field that this one conflicts with, or empty if
 *     the violation is not a conflict
 */
public record Violation(String path, Rule rule, List<Object> values, String conflictingPath) {
  public Violation {
    values = List.copyOf(values);
  }

  /** Returns the error message for a manifest, where the file location provides the context. */
  public String manifestMessage() {
    return rule.manifestMessage(values.toArray());
  }

  /**
   * Returns the error message for an API request, in Swarm's wording if Swarm has the same rule.
   *
   * @param subject the prefix for messages that do not come from Swarm, for example {@code service
   *     web}
   */
  public String requestMessage(String subject) {
    return rule.requestMessage(subject, values.toArray());
  }
}
